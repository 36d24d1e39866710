import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/** The Java program of full-speed.slow.test.ts, which describes its arguments and its work. */
public class FullSpeed {
  interface Call {
    void run(ByteSequence key) throws Exception;
  }

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    ClientBuilder builder = Client.builder().endpoints(args[0]);
    builder.maxInboundMessageSize(Integer.MAX_VALUE);
    if (args[0].startsWith("https:")) {
      builder.authority("localhost").sslContext(tls -> tls.trustManager(new File(args[1])));
    }
    Client client = builder.build();
    KV kv = client.getKVClient();

    var held = client.getLockClient().lock(bytes("lock"), keptLease(client)).get();
    var locked = client.getLockClient().lock(bytes("lock"), keptLease(client));
    var created = new CountDownLatch(1);
    var events = new Semaphore(0);
    var options = WatchOption.builder().isPrefix(true).withCreateNotify(true).build();
    var listener = Watch.listener(response -> {
      created.countDown();
      events.release(response.getEvents().size());
    }, FullSpeed::fail);
    client.getWatchClient().watch(bytes("load/"), options, listener);
    created.await();

    for (String phase : Arrays.copyOfRange(args, 2, args.length)) {
      int[] numbers = Arrays.stream(phase.split(",")).mapToInt(Integer::parseInt).toArray();
      int callers = numbers[0], ms = numbers[2];
      ByteSequence value = bytes("v".repeat(numbers[1]));
      int puts = repeat(callers, ms, key -> kv.put(key, value).get());
      events.acquire(puts);
      int seen = puts + events.drainPermits();
      int gets = repeat(callers, ms, key -> {
        if (!kv.get(key).get().getKvs().get(0).getValue().equals(value)) {
          throw new IllegalStateException("a get returned another value");
        }
      });
      kv.compact(kv.get(bytes("none")).get().getHeader().getRevision()).get();
      System.out.printf("%s: %d puts, %d events, %d gets%n", phase, puts, seen, gets);
    }

    if (locked.isDone()) throw new IllegalStateException("the wait for the lock ended early");
    client.getLockClient().unlock(held.getKey()).get();
    client.getLockClient().unlock(locked.get().getKey()).get();
    System.out.println("locked");
    System.exit(0);
  }

  /** Makes calls from all callers for the duration, and returns how many it made. */
  static int repeat(int callers, int ms, Call call) throws InterruptedException {
    var calls = new AtomicInteger();
    var done = new CountDownLatch(callers);
    long end = System.nanoTime() + ms * 1_000_000L;
    for (int caller = 0; caller < callers; caller++) {
      ByteSequence key = bytes("load/" + caller);
      new Thread(() -> {
        try {
          do {
            call.run(key);
            calls.incrementAndGet();
          } while (System.nanoTime() < end);
          done.countDown();
        } catch (Exception error) {
          fail(error);
        }
      }).start();
    }
    done.await();
    return calls.get();
  }

  static long keptLease(Client client) throws Exception {
    long id = client.getLeaseClient().grant(30).get().getID();
    var observer = Observers.<LeaseKeepAliveResponse>builder().onError(FullSpeed::fail).build();
    client.getLeaseClient().keepAlive(id, observer);
    return id;
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  static void fail(Throwable error) {
    error.printStackTrace();
    System.exit(1);
  }
}
