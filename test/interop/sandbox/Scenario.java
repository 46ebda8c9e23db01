import java.net.URI;
import java.net.URLConnection;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;

/** The scenario of sandbox.test.ts with Apache Curator. The argument is the digest id of alice:secret. */
public class Scenario {
  static String control(String path, String fault) throws Exception {
    URLConnection connection = URI.create(System.getenv("ZAB_CONTROL") + path).toURL().openConnection();
    connection.setDoOutput(fault != null);
    if (fault != null) connection.getOutputStream().write(fault.replace('\'', '"').getBytes());
    return new String(connection.getInputStream().readAllBytes());
  }

  static int codeOf(Callable<?> call) throws Exception {
    try {
      call.call();
      return 0;
    } catch (KeeperException error) {
      return error.code().intValue();
    }
  }

  static CuratorFramework connect(String password) throws Exception {
    CuratorFramework client = CuratorFrameworkFactory.builder()
        .connectString(System.getenv("ZAB_CONNECT"))
        .retryPolicy(new RetryNTimes(0, 0))
        .authorization("digest", ("alice:" + password).getBytes())
        .build();
    client.start();
    client.blockUntilConnected();
    return client;
  }

  public static void main(String[] args) throws Exception {
    CuratorFramework holder = connect("secret"), waiter = connect("secret");
    CuratorFramework alice = connect("secret"), mallory = connect("wrong");

    CountDownLatch expired = new CountDownLatch(1);
    holder.getConnectionStateListenable().addListener((client, state) -> {
      if (state == ConnectionState.LOST) expired.countDown();
    });
    new InterProcessMutex(holder, "/lock").acquire();
    InterProcessMutex lock = new InterProcessMutex(waiter, "/lock");
    Future<?> waiting = Executors.newSingleThreadExecutor().submit(() -> {
      lock.acquire();
      return null;
    });
    while (!control("/summary", null).contains("client 1 watches /lock")) {}
    System.out.println("waiter has lock: " + lock.isAcquiredInThisProcess());
    long session = holder.getZookeeperClient().getZooKeeper().getSessionId();
    control("/inject", "{'kind': 'expireSession', 'client': '" + session + "'}");
    expired.await();
    System.out.println("holder: expired");
    waiting.get();
    System.out.println("waiter has lock: " + lock.isAcquiredInThisProcess());

    control("/inject", "{'kind': 'loseResponse', 'path': '/job'}");
    System.out.println("create: " + codeOf(() -> waiter.create().forPath("/job")));
    System.out.println("create again: " + codeOf(() -> alice.create().forPath("/job")));

    List<ACL> acl = Arrays.asList(new ACL(ZooDefs.Perms.ALL, new Id("digest", args[0])));
    alice.create().withACL(acl).forPath("/private");
    System.out.println("right password: " + codeOf(() -> alice.setData().forPath("/private")));
    System.out.println("wrong password: " + codeOf(() -> mallory.setData().forPath("/private")));
    System.exit(0);
  }
}
