import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.imps.EnsembleTracker;
import org.apache.curator.retry.RetryForever;

/** Adds a voter and removes another with Curator. Prints each connection string that Curator derives from the members. */
public final class Tracking {
  public static void main(String[] arguments) throws Exception {
    try (CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new RetryForever(100))) {
      client.start();
      awaitServers(client, 3);
      client.reconfig().joining(arguments[1]).forEnsemble();
      awaitServers(client, 4);
      client.reconfig().leaving(arguments[2]).forEnsemble();
      awaitServers(client, 3);
    }
  }

  private static void awaitServers(CuratorFramework client, int count) throws Exception {
    while (client.getCurrentConfig().getAllMembers().size() != count) Thread.sleep(100);
    System.out.println(EnsembleTracker.configToConnectionString(client.getCurrentConfig()));
  }
}
