# Three nodes on one machine, and the gateway "db" that leads to their primary; see
# CONTAINERS in failover-deploy(7).
#
#   docker compose up -d
#   docker compose exec db1 failoverctl wait
#   docker compose exec db1 failoverctl status
#   docker compose exec db1 cat /secrets/password
#
# With POOLING=true, as in a file .env beside this one, the gateway pools the roles
# in the setting pool_roles.  POSTGRESQL names the image's major versions.

name: failoverd

x-image: &image
  image: localhost/failoverd
  pull_policy: never
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

x-node: &node
  <<: *image
  depends_on:
    secrets:
      condition: service_completed_successfully
  environment:
    FAILOVERD_CLUSTER: demo
    FAILOVERD_PEERS: db1, db2, db3
    FAILOVERD_JOIN_SECRET_FILE: /secrets/join
    FAILOVERD_GATEWAY_SECRET_FILE: /gateway/secret
    FAILOVERD_POOL_SECRET_FILE: /gateway/pool
    FAILOVERD_BACKUP_REPOSITORY: /backups
    POSTGRES_PASSWORD_FILE: /secrets/password
  restart: unless-stopped
  shm_size: 256m
  # A primary hands over before it stops, which usually takes a second or two.
  stop_grace_period: 2m

services:
  # This service builds the image, generates the missing secrets, and exits.
  secrets:
    <<: *image
    build:
      context: ../..
      dockerfile: contrib/container/Containerfile
      args:
        POSTGRESQL: "${POSTGRESQL:-17}"
    command:
      - sh
      - -ec
      - |
        cd /secrets
        umask 077
        for name in /gateway/secret /gateway/pool join password; do
            test -s $$name || openssl rand -hex -out $$name 32
        done
        sync /gateway/* /gateway join password .
    # The tmpfs keeps the image from creating a volume that nobody uses.
    tmpfs: [/var/lib/postgresql]
    volumes: ["secrets:/secrets", "gateway:/gateway"]

  # Port 5432 leads to the primary, and 5433 to the standbys.  With pooling, 5434
  # leads past the pool.
  db:
    <<: *image
    hostname: db
    command:
      - sh
      - -c
      - |
        case $$FAILOVERD_GATEWAY_POOL in
        false | off | no | 0) ;;
        *) FAILOVERD_GATEWAY_SECRET_FILE=/gateway/pool ;;
        esac
        exec failover-gateway
    depends_on:
      secrets:
        condition: service_completed_successfully
    environment:
      FAILOVERD_GATEWAY_CLUSTER: demo
      FAILOVERD_GATEWAY_PEERS: db1, db2, db3
      FAILOVERD_GATEWAY_SECRET_FILE: /gateway/secret
      FAILOVERD_GATEWAY_POOL: "${POOLING:-false}"
      FAILOVERD_GATEWAY_LISTEN: "0.0.0.0:5432"
      FAILOVERD_GATEWAY_ALLOW: 10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16
    healthcheck:
      test: pg_isready -h 127.0.0.1 -t 8
      interval: 5s
      timeout: 10s
      start_period: 5m
    restart: unless-stopped
    # This is Docker's default.  Without it, the socket of Podman 4.3 kills at once.
    stop_grace_period: 10s
    ports: ["127.0.0.1:5440:5432", "127.0.0.1:5444:5434"]
    tmpfs: [/var/lib/postgresql]
    volumes: ["db:/var/lib/failover-gateway", "gateway:/gateway:ro"]

  db1:
    <<: *node
    hostname: db1
    ports: ["127.0.0.1:5441:5432", "127.0.0.1:8441:8008"]
    volumes: ["db1:/var/lib/postgresql", "secrets:/secrets", "backups:/backups",
              "gateway:/gateway:ro"]

  db2:
    <<: *node
    hostname: db2
    ports: ["127.0.0.1:5442:5432", "127.0.0.1:8442:8008"]
    volumes: ["db2:/var/lib/postgresql", "secrets:/secrets", "backups:/backups",
              "gateway:/gateway:ro"]

  db3:
    <<: *node
    hostname: db3
    ports: ["127.0.0.1:5443:5432", "127.0.0.1:8443:8008"]
    volumes: ["db3:/var/lib/postgresql", "secrets:/secrets", "backups:/backups",
              "gateway:/gateway:ro"]

volumes:
  secrets:
  gateway:
  backups:
  db:
  db1:
  db2:
  db3:
