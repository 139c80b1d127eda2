import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Opens so many connections at once, as a GUI does, and then counts the orders on each. */
public class Count {
    public static void main(String[] words) throws Exception {
        Callable<Connection> connect =
            () -> DriverManager.getConnection(words[0], System.getenv("PGUSER"), System.getenv("PGPASSWORD"));
        var threads = Executors.newCachedThreadPool();
        List<Future<Connection>> opened = threads.invokeAll(java.util.Collections.nCopies(Integer.parseInt(words[1]), connect));
        threads.shutdown();
        for (Future<Connection> connection : opened) {
            ResultSet rows = connection.get().prepareStatement("SELECT count(*) FROM orders").executeQuery();
            rows.next();
            System.out.println(rows.getInt(1));
            connection.get().close();
        }
    }
}
