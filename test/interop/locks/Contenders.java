import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;

/** Runs Curator's lock for the clients of contender.ts, which describes the commands and events. */
public class Contenders {
  static final Map<String, CuratorFramework> clients = new ConcurrentHashMap<>();
  static final Map<String, InterProcessMutex> locks = new ConcurrentHashMap<>();

  static void report(String name, Object event) {
    System.out.println(name + " " + event + " " + System.nanoTime());
  }

  static void execute(String name, String command, String path, String hosts, int timeoutMs) {
    try {
      if (command.equals("connect")) {
        clients.put(name, CuratorFrameworkFactory.builder().connectString(hosts).ensembleTracker(false)
            .sessionTimeoutMs(timeoutMs).connectionTimeoutMs(timeoutMs).retryPolicy(new RetryForever(100)).build());
        clients.get(name).getConnectionStateListenable()
            .addListener((client, state) -> report(name, state.isConnected() ? "CONNECTED" : state));
        clients.get(name).start();
      } else if (command.equals("acquire")) {
        locks.put(name, new InterProcessMutex(clients.get(name), path));
        locks.get(name).acquire();
        report(name, "ACQUIRED");
      } else if (command.equals("release")) {
        report(name, "RELEASING");
        locks.get(name).release();
        report(name, "RELEASED");
      } else clients.get(name).close();
    } catch (Exception error) {
      error.printStackTrace();
      report(name, "FAILED");
    }
  }

  public static void main(String[] args) {
    // Each client has one thread, because the lock belongs to the thread that acquired it.
    Map<String, Executor> threads = new ConcurrentHashMap<>();
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String[] words = input.nextLine().split(" ");
      threads.computeIfAbsent(words[0], name -> Executors.newSingleThreadExecutor())
          .execute(() -> execute(words[0], words[1], words[2], words[3], Integer.parseInt(words[4])));
    }
    System.exit(0);
  }
}
