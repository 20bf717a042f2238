package io.actd.pekko;

import io.actd.client.AccessDeniedException;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Session;
import io.actd.client.StoreException;
import io.actd.client.internal.Threads;
import io.actd.protocol.PluginKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.event.Logging;
import org.apache.pekko.event.LoggingAdapter;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@link ClusterJoin} for one node, on its own thread.
 *
 * <p>Each node has a key under {@code nodes/}, attached to its session. A node that finds no such key bootstraps the
 * cluster: one transaction writes its key and the cluster ID. The other nodes join the addresses that they read. If all
 * node keys are gone but the ID remains, the nodes may only have been disconnected from the store, so a new node waits
 * a few seconds for them before it bootstraps a cluster.
 */
final class JoinTask implements Extension {
    /** The reason for a shutdown when this node's cluster is no longer the one that the store knows. */
    record ClusterReplaced(String name) implements CoordinatedShutdown.Reason {}

    private static final Duration RECONNECT_GRACE_PERIOD = Duration.ofSeconds(5);
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);
    private static final long RETRY_DELAY_MILLIS = 300;

    private final ActorSystem system;
    private final Cluster cluster;
    private final ActdStore store;
    private final String name;
    private final String nodes;
    private final String id;
    private final String self;
    private final LoggingAdapter log;
    /** The id of this process, which distinguishes it from an earlier process at the same address. */
    private final String processId = UUID.randomUUID().toString();

    private final CountDownLatch up = new CountDownLatch(1);
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final CompletableFuture<Done> joined = new CompletableFuture<>();
    private final Thread thread;

    private volatile @Nullable Session session;
    private volatile @Nullable String clusterId;
    private List<Address> seedNodes = List.of();
    private long emptySince;
    private long lastWarningNanos = System.nanoTime();

    JoinTask(ActorSystem system, String name) {
        this.system = system;
        this.cluster = Cluster.get(system);
        this.store = ActdStore.get(system);
        this.name = name;
        this.nodes = store.prefix() + PluginKeys.CLUSTER + name + "/" + PluginKeys.NODES;
        this.id = store.prefix() + PluginKeys.CLUSTER + name + "/" + PluginKeys.CLUSTER_ID;
        this.self = cluster.selfAddress().toString();
        this.log = Logging.getLogger(system, ClusterJoin.class);
        this.thread = Threads.unstarted("actd-join-" + name, this::run);
    }

    void start() {
        cluster.registerOnMemberUp(() -> {
            up.countDown();
            joined.complete(Done.getInstance());
        });
        CoordinatedShutdown.get(system).addTask(CoordinatedShutdown.PhaseClusterShutdown(), "actd join", this::leave);
        thread.start();
    }

    CompletionStage<Done> joined() {
        return joined.minimalCompletionStage();
    }

    private void run() {
        try {
            while (!processId.equals(clusterId) && !isAdmitted()) {
                try {
                    tryJoin();
                } catch (AccessDeniedException e) {
                    var credentials = "actd.user, actd.password or actd.token-file";
                    fail(e, "check " + credentials + ", and the user's permissions for " + store.prefix());
                    return;
                } catch (StoreException e) {
                    emptySince = 0;
                    warnRateLimited(
                            "cannot join cluster " + name + " while the store is unreachable: " + e.getMessage());
                    TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
                }
            }
            keepRegistered();
        } catch (InterruptedException e) {
            // the actor system is terminating
        } catch (RuntimeException e) {
            fail(e, "check the keys under " + nodes);
        }
    }

    /** Shuts the node down, because it would otherwise run without a cluster and nobody might notice. */
    private void fail(RuntimeException cause, String advice) {
        if (stopped.getCount() == 0) return;
        log.error(cause, "shutting down: cannot join cluster {}: {}; {}", name, cause.getMessage(), advice);
        joined.completeExceptionally(cause);
        CoordinatedShutdown.get(system).run(CoordinatedShutdown.clusterJoinUnsuccessfulReason());
    }

    /** True before the node is up, too: a cluster may wait for more members. */
    @SuppressWarnings("ReferenceEquality")
    private boolean isAdmitted() {
        return up.getCount() == 0 || cluster.selfMember().status() != MemberStatus.removed();
    }

    private void warnRateLimited(String message) {
        if (stopped.getCount() == 0 || System.nanoTime() - lastWarningNanos < WARNING_INTERVAL.toNanos()) return;
        lastWarningNanos = System.nanoTime();
        log.warning(message);
    }

    private Session session() {
        var now = session;
        if (now != null && now.isAlive()) return now;
        now = store.store().session(store.sessionTimeout());
        session = now;
        return now;
    }

    /** Makes one attempt to bootstrap or join the cluster. */
    private void tryJoin() throws InterruptedException {
        var all = Keys.prefix(nodes);
        var seen = store.store().when().then(Op.get(id), Op.get(all)).commit();
        var known = seen.getResult(0).first();
        var others = new ArrayList<KeyValue>();
        for (var node : seen.getResult(1).keyValues()) {
            if (!node.key().toString().equals(nodes + self)) others.add(node);
            else if (!node.asString().equals(processId)) deleteStaleKey(node);
        }
        if (isAdmitted()) return; // admitted in the meantime, to the cluster whose ID it has read
        if (known.isPresent() && known.get().asString().equals(processId)) {
            bootstrap(); // an earlier attempt succeeded, but the response was lost
        } else if (!others.isEmpty() && known.isPresent()) {
            emptySince = 0;
            clusterId = known.get().asString();
            join(others);
        } else if (!others.isEmpty() || (known.isPresent() && !isAbandoned())) {
            TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
        } else {
            long revision = known.map(KeyValue::modRevision).orElse(0L);
            var bootstrapped = store.store()
                    .when(all.isAbsent(), Keys.key(id).hasModRevision(revision))
                    .then(Op.put(id, processId), Op.put(nodes + self, processId).withSession(session()))
                    .idempotent()
                    .commit();
            if (bootstrapped.succeeded()) bootstrap();
        }
    }

    /** Deletes the key of an earlier process at this address. It is dead, because this process has its port. */
    private void deleteStaleKey(KeyValue node) {
        store.store()
                .when(Keys.key(node.key()).hasModRevision(node.modRevision()))
                .then(Op.delete(Keys.key(node.key())))
                .idempotent()
                .commit();
    }

    private boolean isAbandoned() {
        long now = System.nanoTime();
        if (emptySince == 0) emptySince = now;
        return now - emptySince > RECONNECT_GRACE_PERIOD.toNanos();
    }

    private void bootstrap() {
        log.info("bootstrapping cluster {}", name);
        clusterId = processId;
        cluster.join(cluster.selfAddress());
    }

    private void join(List<KeyValue> others) throws InterruptedException {
        List<Address> addresses = others.stream()
                .map(node -> AddressFromURIString.parse(node.key().toString().substring(nodes.length())))
                .toList();
        // Pekko keeps trying these nodes. Another call would discard the responses that a busy node has yet to send.
        if (!addresses.equals(seedNodes)) {
            log.info("joining cluster {} at {}", name, addresses);
            cluster.joinSeedNodes(addresses);
            seedNodes = addresses;
        }
        up.await(JOIN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        if (!isAdmitted()) {
            warnRateLimited("cannot join cluster " + name + ": no node has admitted " + self + ": " + addresses);
        }
    }

    /** Keeps this node's key registered, so that other nodes find the cluster. */
    private void keepRegistered() throws InterruptedException {
        while (stopped.getCount() > 0) {
            try {
                var current = session();
                var own = String.valueOf(clusterId);
                var registered = store.store()
                        .when(Keys.key(id).hasValue(own))
                        .then(Op.put(nodes + self, processId).withSession(current))
                        .otherwise(Op.get(id))
                        .idempotent()
                        .commit();
                if (!registered.succeeded()
                        && registered.getResult(0).keyValues().isEmpty()) {
                    // A leaving node wrongly assumed that it was the last one, or the store has lost its data.
                    store.store()
                            .when(Keys.key(id).isAbsent())
                            .then(Op.put(id, own))
                            .idempotent()
                            .commit();
                    continue;
                }
                if (!registered.succeeded()) {
                    log.error(
                            "shutting down: another cluster {} was bootstrapped while"
                                    + " this node could not reach the store",
                            name);
                    CoordinatedShutdown.get(system).run(new ClusterReplaced(name));
                    return;
                }
                var lost = new CountDownLatch(1);
                current.lost().thenRun(lost::countDown);
                lost.await();
            } catch (StoreException e) {
                warnRateLimited("cannot register this node in cluster " + name + ": " + e.getMessage());
                TimeUnit.MILLISECONDS.sleep(RETRY_DELAY_MILLIS);
            }
        }
    }

    /** Deletes this node's key. The last node also deletes the cluster's id, so that the next start need not wait. */
    private CompletionStage<Done> leave() {
        stopped.countDown();
        thread.interrupt();
        joined.completeExceptionally(
                new IllegalStateException("the node shut down before it was up in cluster " + name));
        return CompletableFuture.runAsync(
                        () -> {
                            var last = session;
                            if (last != null) last.close();
                            store.store()
                                    .when(
                                            Keys.prefix(nodes).isAbsent(),
                                            Keys.key(id).hasValue(String.valueOf(clusterId)))
                                    .then(Op.delete(id))
                                    .idempotent()
                                    .commit();
                        },
                        Threads::execute)
                .handle((done, failure) -> Done.getInstance());
    }
}
