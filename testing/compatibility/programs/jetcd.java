// The common Java client. ./check --ci runs more tests with it (JetcdIT, AccessIT).
// needs: io.etcd:jetcd-core:0.8.7
import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchEvent;
import java.io.File;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

class Jetcd {
    static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    static <T> T get(CompletableFuture<T> answer) throws Exception {
        return answer.get(60, TimeUnit.SECONDS);
    }

    static void check(boolean holds, Object what) {
        if (!holds) throw new AssertionError(what);
    }

    public static void main(String[] args) throws Exception {
        var env = System.getenv();
        var builder = Client.builder().endpoints(env.get("ETCDCTL_ENDPOINTS").split(","));
        if (env.containsKey("ETCDCTL_USER")) {
            builder.user(bytes(env.get("ETCDCTL_USER"))).password(bytes(env.get("ETCDCTL_PASSWORD")));
            builder.sslContext(tls -> tls.trustManager(new File(env.get("ETCDCTL_CACERT")))
                    .keyManager(new File(env.get("ETCDCTL_CERT")), new File(env.get("ETCDCTL_KEY"))));
        }
        try (var client = builder.build()) {
            var kv = client.getKVClient();
            get(kv.put(bytes("a/1"), bytes("one")));
            long revision = get(kv.put(bytes("a/2"), bytes("two"))).getHeader().getRevision();
            check(
                    get(kv.get(bytes("a/"), GetOption.builder().isPrefix(true).build()))
                                    .getCount()
                            == 2,
                    "range");
            var one = new Cmp(bytes("a/1"), Cmp.Op.EQUAL, CmpTarget.value(bytes("one")));
            check(
                    get(kv.txn()
                                    .If(one)
                                    .Then(Op.put(bytes("a/1"), bytes("uno"), PutOption.DEFAULT))
                                    .commit())
                            .isSucceeded(),
                    "txn");
            System.out.println("passed: KV, transactions");

            var events = new LinkedBlockingQueue<WatchEvent>();
            var watch = WatchOption.builder()
                    .isPrefix(true)
                    .withRevision(revision + 1)
                    .build();
            client.getWatchClient().watch(bytes("w/"), watch, answer -> events.addAll(answer.getEvents()));
            long lease = get(client.getLeaseClient().grant(60)).getID();
            CloseableClient kept = client.getLeaseClient().keepAlive(lease, Observers.observer(alive -> {}));
            var lock = get(client.getLockClient().lock(bytes("job"), lease)).getKey();
            long other = get(client.getLeaseClient().grant(600)).getID();
            CampaignResponse first = get(client.getElectionClient().campaign(bytes("leader"), lease, bytes("first")));

            System.out.println("restart");
            System.in.read();

            get(kv.put(bytes("w/1"), bytes("after")));
            var event = events.poll(60, TimeUnit.SECONDS);
            check(event != null && event.getKeyValue().getValue().equals(bytes("after")), event);
            System.out.println("passed: watch outlives the restart");
            var next = client.getLockClient().lock(bytes("job"), other);
            check(get(kv.get(lock)).getCount() == 1 && !next.isDone(), "the lock was lost");
            get(client.getLockClient().unlock(lock));
            get(next);
            check(
                    get(client.getElectionClient().leader(bytes("leader")))
                            .getKv()
                            .getValue()
                            .equals(bytes("first")),
                    "leader");
            get(client.getElectionClient().resign(first.getLeader()));
            kept.close();
            System.out.println("passed: lease, lock and election outlive the restart");
            check(
                    get(client.getClusterClient().listMember()).getMembers().size()
                            == env.get("ETCDCTL_ENDPOINTS").split(",").length,
                    "members");
            System.out.println("passed: members");
        }
        System.exit(0);
    }
}
