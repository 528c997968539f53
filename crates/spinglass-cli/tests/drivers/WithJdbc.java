import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/** JDBC from another machine: many rows and prepared statements, transactions, times, cancelling. */
class WithJdbc {
    static final int ROWS = 25_000;
    /** Only a hang reaches it. */
    static final long HANG_LIMIT_MS = 300_000;
    static final String SERIES = "SELECT value FROM generate_series(1, " + ROWS + ")";
    static final String ENDLESS = "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r)"
        + " SELECT count(*) FROM r";

    static void check(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }

    static void checkSeries(ResultSet found, int count) throws SQLException {
        for (int at = 1; at <= count; at++) {
            check(found.next() && found.getInt(1) == at, "row " + at);
        }
        check(!found.next(), "more than " + count + " rows");
    }

    static void rows(Connection connection) throws SQLException {
        connection.setAutoCommit(false);
        for (int portion : new int[] {0, 7_000, 12_500, ROWS}) {
            try (Statement statement = connection.createStatement()) {
                statement.setFetchSize(portion);
                checkSeries(statement.executeQuery(SERIES), ROWS);
                statement.setMaxRows(20_000);
                checkSeries(statement.executeQuery(SERIES), 20_000);
            }
        }
        connection.commit();
        connection.setAutoCommit(true);
    }

    static void prepared(Connection connection) throws SQLException {
        List<PreparedStatement> open = new ArrayList<>();
        for (int at = 0; at < 1_000; at++) {
            PreparedStatement sum = connection.prepareStatement("SELECT (?::int4 + " + at + ")::int4");
            sum.setInt(1, 1);
            ResultSet found = sum.executeQuery();
            check(found.next() && found.getInt(1) == 1 + at, "sum " + at);
            open.add(sum);
        }
        for (PreparedStatement sum : open) {
            sum.close();
        }
    }

    static String color(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            ResultSet found = statement.executeQuery("SELECT color FROM self");
            check(found.next(), "the own row");
            return found.getString(1);
        }
    }

    static void transactions(Connection connection) throws SQLException {
        Statement statement = connection.createStatement();
        statement.executeUpdate("UPDATE self SET color = 'blue'");
        connection.setAutoCommit(false);
        statement.executeUpdate("UPDATE self SET color = 'red'");
        Savepoint savepoint = connection.setSavepoint();
        statement.executeUpdate("UPDATE self SET color = 'grey'");
        connection.rollback(savepoint);
        check(color(connection).equals("red"), "as it was at the savepoint");
        connection.rollback();
        check(color(connection).equals("blue"), "as it was before");
        statement.executeUpdate("UPDATE self SET color = 'green'");
        connection.commit();
        connection.setAutoCommit(true);
        check(color(connection).equals("green"), "as it was committed");
    }

    static Timestamp found(Connection connection, long begin, long end) throws SQLException {
        String sql = "SELECT at FROM events WHERE at > ? AND at <= ?";
        try (PreparedStatement between = connection.prepareStatement(sql)) {
            between.setTimestamp(1, new Timestamp(begin));
            between.setTimestamp(2, new Timestamp(end));
            ResultSet found = between.executeQuery();
            return found.next() ? found.getTimestamp(1) : null;
        }
    }

    static void times(Connection connection) throws Exception {
        long hour = 3_600_000;
        long now = System.currentTimeMillis();
        Timestamp near;
        while ((near = found(connection, now - hour, now + hour)) == null) {
            check(System.currentTimeMillis() < now + HANG_LIMIT_MS, "the agent has no event");
            Thread.sleep(100);
        }
        check(Math.abs(near.getTime() - now) < hour, "an hour around: " + near);
        for (long begin : new long[] {now - 3 * hour, now + hour}) {
            check(found(connection, begin, begin + hour) == null, "nothing then");
        }
    }

    static void cancelling(Connection connection) throws Exception {
        Statement statement = connection.createStatement();
        Thread canceller = new Thread(() -> {
            try {
                while (true) {
                    Thread.sleep(200);
                    statement.cancel();
                }
            } catch (InterruptedException | SQLException ended) {
                // The statement is over.
            }
        });
        canceller.start();
        try {
            statement.executeQuery(ENDLESS);
            throw new AssertionError("it ended by itself");
        } catch (SQLException error) {
            check(error.getSQLState().equals("57014"), error.toString());
            check(error.getMessage().contains("user request"), error.toString());
        } finally {
            canceller.interrupt();
            canceller.join();
        }
    }

    public static void main(String[] arguments) throws Exception {
        String url = "jdbc:postgresql://" + arguments[1] + ":" + arguments[2] + "/spinglass";
        Properties how = new Properties();
        how.setProperty("user", arguments[3]);
        how.setProperty("password", arguments[4]);
        how.setProperty("sslmode", "require");
        how.setProperty("prepareThreshold", "1");
        how.setProperty("preparedStatementCacheQueries", "0");
        try (Connection connection = DriverManager.getConnection(url, how)) {
            connection.createStatement().execute("SET statement_timeout = '60s'");
            times(connection);
            if (arguments[0].equals("all")) {
                rows(connection);
                prepared(connection);
                transactions(connection);
                cancelling(connection);
            }
        }
    }
}
