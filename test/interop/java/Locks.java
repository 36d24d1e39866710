import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lock.LockResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Takes ten free locks while the leader hangs. Each call is repeated after half a second, and jetcd
 * also repeats those that fail. The arguments are a follower's URL and the leader's process ID.
 */
public class Locks {
  public static void main(String[] args) throws Exception {
    Client client = Client.builder().endpoints(args[0]).build();
    long lease = client.getLeaseClient().grant(600).get().getID();
    client.getLockClient().unlock(lock(client, "warm-up", lease).get().getKey()).get();
    new ProcessBuilder("sh", "-c", "kill -STOP " + args[1]).start().waitFor();

    List<CompletableFuture<LockResponse>> firsts = new ArrayList<>();
    List<CompletableFuture<LockResponse>> grants = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      String name = "lock-" + i;
      CompletableFuture<LockResponse> first = lock(client, name, lease);
      firsts.add(first);
      grants.add(first.copy().orTimeout(500, TimeUnit.MILLISECONDS)
          .exceptionallyCompose(timeout -> lock(client, name, lease)));
    }
    for (var first : firsts) first.exceptionally(error -> null).get();
    for (var grant : grants) System.out.println(grant.get().getKey());
    System.exit(0);
  }

  static CompletableFuture<LockResponse> lock(Client client, String name, long lease) {
    return client.getLockClient().lock(ByteSequence.from(name, StandardCharsets.UTF_8), lease);
  }
}
