import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.retry.RetryForever;

/** Holds a CuratorCache with its default settings. holder.ts describes the arguments and the commands. */
public class CacheHolder {
  private final CuratorCache cache;
  private final AtomicInteger creations = new AtomicInteger();
  private final AtomicInteger changes = new AtomicInteger();
  private final CountDownLatch initialized = new CountDownLatch(1);

  CacheHolder(CuratorFramework client, String root) {
    cache = CuratorCache.build(client, root);
    CuratorCacheListener listener = CuratorCacheListener.builder()
        .forCreates(node -> creations.incrementAndGet())
        .forChanges((previous, node) -> changes.incrementAndGet())
        .forInitialized(initialized::countDown)
        .build();
    cache.listenable().addListener(listener);
  }

  int load() throws InterruptedException {
    cache.start();
    initialized.await();
    return creations.get();
  }

  int follow(int count) throws InterruptedException {
    // Polling costs the listener less than waking this thread would.
    while (changes.get() < count) Thread.sleep(1);
    return changes.getAndSet(0);
  }

  public static void main(String[] arguments) throws Exception {
    try (CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new RetryForever(100))) {
      client.start();
      client.blockUntilConnected();
      BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
      CacheHolder holder = null;
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] words = line.split(" ");
        if (words[0].equals("load")) {
          holder = new CacheHolder(client, arguments[1]);
          System.out.println(holder.load());
        } else if (words[0].equals("follow")) {
          System.out.println(holder.follow(Integer.parseInt(words[1])));
        } else {
          holder.cache.close();
          System.out.println(0);
        }
      }
    }
  }
}
