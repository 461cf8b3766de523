// Client.java - repeats a query through JDBC; see "run".

import java.sql.*;
import java.util.Properties;

class Client {
	public static void main(String[] args) throws InterruptedException {
		String url = args[0], sql = args[2];
		long pause = (long)(Double.parseDouble(args[3]) * 1000);
		Properties login = new Properties();
		Connection connection = null;

		login.put("password", System.getenv("PGPASSWORD"));
		for (;; Thread.sleep(pause)) {
			try {
				// Like a pool, keep a connection until it breaks.
				if (connection == null || connection.isClosed())
					connection = DriverManager.getConnection(url, login);
				try (Statement statement = connection.createStatement()) {
					ResultSet rows = statement.executeQuery(sql);

					rows.next();
					System.out.println(rows.getString(1));
				}
			} catch (SQLException error) {
				System.out.println(error.getMessage().replace('\n', ' '));
			}
		}
	}
}
