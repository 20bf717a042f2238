// IBM's Java client, with its cache of a range and its keys that are bound to a session.
// needs: com.ibm.etcd:etcd-java:0.0.24
import static com.ibm.etcd.client.KeyUtils.bs;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.ibm.etcd.client.EtcdClient;
import com.ibm.etcd.client.kv.KvClient;
import com.ibm.etcd.client.kv.WatchUpdate;
import com.ibm.etcd.client.utils.PersistentLeaseKey;
import com.ibm.etcd.client.utils.RangeCache;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.File;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

class EtcdJava {
    static void check(boolean holds, Object what) {
        if (!holds) throw new AssertionError(what);
    }

    static void changeCluster(String action) throws Exception {
        System.out.println(action);
        System.in.read();
    }

    /** Collects the values of a watch, and how it ends. */
    record Watcher(BlockingQueue<Object> received) implements StreamObserver<WatchUpdate> {
        @Override
        public void onNext(WatchUpdate update) {
            update.getEvents().forEach(event -> received.add(event.getKv().getValue().toStringUtf8()));
        }

        @Override
        public void onError(Throwable error) {
            received.add(error);
        }

        @Override
        public void onCompleted() {
            received.add("the watch has ended");
        }
    }

    /** The library's own retries end if it has to log in again and that fails, as it may during an election. */
    static void awaitConnection(KvClient kv) throws InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                kv.get(bs("w/1")).sync();
                return;
            } catch (StatusRuntimeException e) {
                if (attempt == 60) throw e;
                SECONDS.sleep(1);
            }
        }
    }

    /** Writes a value, which must be the next event of the watch. */
    static void checkDelivery(KvClient kv, Watcher watch, String value) throws InterruptedException {
        awaitConnection(kv);
        kv.put(bs("w/1"), bs(value)).sync();
        var next = watch.received().poll(60, SECONDS);
        check(value.equals(next), next);
    }

    public static void main(String[] args) throws Exception {
        var env = System.getenv();
        var builder = EtcdClient.forEndpoints(env.get("ETCDCTL_ENDPOINTS")).withDefaultTimeout(60, SECONDS).withSessionTimeoutSecs(120);
        if (env.containsKey("ETCDCTL_USER")) {
            builder.withCredentials(env.get("ETCDCTL_USER"), env.get("ETCDCTL_PASSWORD"));
            builder.withTlsConfig(tls -> tls.trustManager(new File(env.get("ETCDCTL_CACERT")))
                    .keyManager(new File(env.get("ETCDCTL_CERT")), new File(env.get("ETCDCTL_KEY"))));
        } else {
            builder.withPlainText();
        }
        try (var client = builder.build();
                var cache = new RangeCache(client, bs("w/"))) {
            var kv = client.getKvClient();
            kv.put(bs("a/1"), bs("one")).sync();
            var put = kv.put(bs("a/2"), bs("two")).asRequest();
            check(kv.txnIf().cmpEqual(bs("a/1")).value(bs("one")).then().put(put).sync().getSucceeded(), "txn");
            check(kv.get(bs("a/")).asPrefix().sync().getCount() == 2, "range");
            System.out.println("passed: KV, transactions");

            cache.start().get(60, SECONDS);
            new PersistentLeaseKey(client, bs("instance"), bs("up"), null).startWithFuture().get(60, SECONDS);
            var lock = client.getLockClient().lock(bs("job")).sync().getKey();
            var watch = new Watcher(new LinkedBlockingQueue<>());
            kv.watch(bs("w/")).asPrefix().start(watch).get(60, SECONDS);
            changeCluster("compact");
            checkDelivery(kv, watch, "compacted");
            changeCluster("stop");
            checkDelivery(kv, watch, "stopped");
            changeCluster("restart");
            checkDelivery(kv, watch, "killed");
            while (cache.get(bs("w/1")) == null || !cache.get(bs("w/1")).getValue().equals(bs("killed"))) Thread.sleep(100);
            System.out.println("passed: watch and `RangeCache` outlive a compaction, a stop and the restart");

            check(kv.get(bs("instance")).sync().getCount() == 1, "the session's key was lost");
            check(kv.get(lock).sync().getCount() == 1, "the lock was lost");
            client.getLockClient().unlock(lock).sync();
            System.out.println("passed: so do session and lock");
        }
        System.exit(0);
    }
}
