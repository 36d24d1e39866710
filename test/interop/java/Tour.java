import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Makes common calls with jetcd, and prints one line for each observation. */
public class Tour {
  static final BlockingQueue<String> seen = new LinkedBlockingQueue<>();

  public static void main(String[] args) throws Exception {
    Client client = Client.builder().endpoints(args[0]).build();
    keys(client.getKVClient());
    watch(client);
    lease(client);
    lock(client);
    election(client);
    users(client, args[0]);
    client.close();
    System.exit(0);
  }

  static void keys(KV kv) throws Exception {
    wait(kv.put(bytes("a"), bytes("1")));
    PutOption before = PutOption.builder().withPrevKV().build();
    print("put over", () -> wait(kv.put(bytes("a"), bytes("2"), before)).getPrevKv().getValue());
    for (String name : new String[] {"x", "y", "z"}) wait(kv.put(bytes("p/" + name), bytes(name)));
    GetOption prefix = GetOption.builder().isPrefix(true).withLimit(2).build();
    print("get a prefix", () -> wait(kv.get(bytes("p/"), prefix)).getKvs().stream().map(KeyValue::getKey).toList());
    Cmp isTwo = new Cmp(bytes("a"), Cmp.Op.EQUAL, CmpTarget.value(bytes("2")));
    Op put = Op.put(bytes("a"), bytes("3"), PutOption.DEFAULT);
    Op get = Op.get(bytes("a"), GetOption.DEFAULT);
    print("transaction", () -> wait(kv.txn().If(isTwo).Then(put, get).commit()).getGetResponses().get(0).getKvs().get(0).getValue());
    print("transaction again", () -> wait(kv.txn().If(isTwo).Then(put, get).commit()).isSucceeded());
    print("put without a key", () -> wait(kv.put(bytes(""), bytes("x"))));
  }

  static void watch(Client client) throws Exception {
    KV kv = client.getKVClient();
    long revision = wait(kv.put(bytes("w/1"), bytes("old"))).getHeader().getRevision();
    wait(kv.put(bytes("w/1"), bytes("new")));
    WatchOption option = WatchOption.builder().isPrefix(true).withPrevKV(true).withRevision(revision).build();
    Watch.Watcher watcher = client.getWatchClient().watch(bytes("w/"), option, (response) -> response.getEvents().forEach(
        (event) -> seen.add(event.getEventType() + " " + event.getKeyValue().getValue() + ", was " + event.getPrevKV().getValue())));
    print("watch", () -> next());
    print("watch", () -> next());
    wait(kv.delete(bytes("w/1")));
    print("watch", () -> next());
    watcher.close();
    wait(kv.compact(revision + 1));
    client.getWatchClient().watch(bytes("w/"), option, (response) -> seen.add("an event"), (error) -> seen.add(error.getMessage()));
    print("watch what is compacted", () -> next());
  }

  static void lease(Client client) throws Exception {
    Lease lease = client.getLeaseClient();
    long id = wait(lease.grant(2)).getID();
    wait(client.getKVClient().put(bytes("leased"), bytes("x"), PutOption.builder().withLeaseId(id).build()));
    CountDownLatch beats = new CountDownLatch(4); // one every 0.7 s
    lease.keepAlive(id, new StreamObserver<LeaseKeepAliveResponse>() {
      public void onNext(LeaseKeepAliveResponse response) { beats.countDown(); }
      public void onError(Throwable error) {}
      public void onCompleted() {}
    });
    beats.await();
    print("kept alive", () -> wait(client.getKVClient().get(bytes("leased"))).getCount());
    wait(lease.revoke(id));
    print("revoked", () -> wait(client.getKVClient().get(bytes("leased"))).getCount());
    print("revoke again", () -> wait(lease.revoke(id)));
  }

  static void lock(Client client) throws Exception {
    long one = wait(client.getLeaseClient().grant(60)).getID();
    long two = wait(client.getLeaseClient().grant(60)).getID();
    ByteSequence held = wait(client.getLockClient().lock(bytes("lock"), one)).getKey();
    CompletableFuture<LockResponse> waiting = client.getLockClient().lock(bytes("lock"), two);
    print("lock that another has", () -> waiting.get(300, TimeUnit.MILLISECONDS));
    wait(client.getLockClient().unlock(held));
    print("unlocked", () -> wait(waiting).getKey().startsWith(bytes("lock/")));
  }

  static void election(Client client) throws Exception {
    Election election = client.getElectionClient();
    print("nobody leads", () -> wait(election.leader(bytes("e"))));
    long id = wait(client.getLeaseClient().grant(60)).getID();
    var leader = wait(election.campaign(bytes("e"), id, bytes("ann"))).getLeader();
    election.observe(bytes("e"), new Election.Listener() {
      public void onNext(LeaderResponse response) { seen.add(response.getKv().getValue().toString()); }
      public void onError(Throwable error) {}
      public void onCompleted() {}
    });
    print("leader", () -> next());
    wait(election.proclaim(leader, bytes("ann, later")));
    print("leader", () -> next());
  }

  static void users(Client client, String endpoint) throws Exception {
    var auth = client.getAuthClient();
    for (String name : new String[] {"root", "ann"}) {
      wait(auth.userAdd(bytes(name), bytes("secret")));
      wait(auth.roleAdd(bytes(name)));
      wait(auth.userGrantRole(bytes(name), bytes(name)));
    }
    wait(auth.roleGrantPermission(bytes("ann"), bytes("own/"), bytes("own0"), Permission.Type.READWRITE));
    wait(auth.authEnable());
    KV ann = Client.builder().endpoints(endpoint).user(bytes("ann")).password(bytes("secret")).build().getKVClient();
    wait(ann.put(bytes("own/key"), bytes("hers")));
    print("ann elsewhere", () -> wait(ann.put(bytes("a"), bytes("hers"))));
    print("nobody", () -> wait(client.getKVClient().get(bytes("own/key"))));
    Client root = Client.builder().endpoints(endpoint).user(bytes("root")).password(bytes("secret")).build();
    wait(root.getAuthClient().userChangePassword(bytes("ann"), bytes("secret")));
    print("ann, whose token has ended", () -> wait(ann.get(bytes("own/key"))).getKvs().get(0).getValue());
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  static <T> T wait(CompletableFuture<T> answer) throws Exception {
    return answer.get(90, TimeUnit.SECONDS);
  }

  static String next() throws Exception {
    return seen.poll(90, TimeUnit.SECONDS);
  }

  static void print(String name, Callable<Object> step) {
    String text;
    try {
      text = String.valueOf(step.call());
    } catch (Exception error) {
      Throwable cause = error;
      while (cause.getCause() != null) cause = cause.getCause();
      text = cause.getClass().getSimpleName() + ": " + cause.getMessage();
    }
    System.out.println(name + ": " + text);
  }
}
