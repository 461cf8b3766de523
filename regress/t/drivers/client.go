// client.go - repeats a query through the pool of pgx; see "run".

package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/jackc/pgx/v4/pgxpool"
)

func main() {
	url, sql := os.Args[1], os.Args[3]
	pause, _ := time.ParseDuration(os.Args[4] + "s")
	pool, err := pgxpool.Connect(context.Background(), url)
	if err != nil {
		panic(err)
	}
	for ; ; time.Sleep(pause) {
		var answer string
		if err := pool.QueryRow(context.Background(), sql).Scan(&answer); err != nil {
			answer = err.Error()
		}
		fmt.Println(answer)
	}
}
