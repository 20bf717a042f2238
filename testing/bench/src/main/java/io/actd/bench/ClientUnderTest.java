package io.actd.bench;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;

/** One instance of a client library. A call waits for its result, and throws if the library reports a failure. */
interface ClientUnderTest extends Closeable {
    /** The deadline of a call, including the library's retries. It is the default of {@code etcdctl}. */
    Duration DEADLINE = Duration.ofSeconds(5);

    Duration LEASE_TTL = Duration.ofSeconds(10);

    /** A column of the failure matrix. */
    enum Kind {
        STORE("`Store`"),
        GO("Go"),
        JETCD("jetcd"),
        PATRONI("Patroni's rules"),
        GO_FAULTY("Go, only the faulty member"),
        GO_HEALTHY("Go, only a healthy member");

        final String title;

        Kind(String title) {
            this.title = title;
        }

        boolean knowsAllMembers() {
            return this != GO_FAULTY && this != GO_HEALTHY;
        }

        /** Whether an instance begins at a member with or without the fault. */
        boolean beginsAt(boolean faulty) {
            return knowsAllMembers() || faulty == (this == GO_FAULTY);
        }

        /** Returns an instance that opens its streams at this member, so that the results do not depend on chance. */
        ClientUnderTest connect(FaultCluster cluster, int member) throws IOException {
            var urls = cluster.urls(member);
            return switch (this) {
                case STORE -> StoreClient.connect(urls);
                case GO -> new GoClient(urls);
                case JETCD ->
                    new JetcdClient(urls, cluster.status(member).getHeader().getMemberId());
                case PATRONI -> new PatroniClient(urls);
                case GO_FAULTY, GO_HEALTHY -> new GoClient(urls.subList(0, 1));
            };
        }
    }

    /** Receives the values of a watched key, and the reason if the library ends the watch for good. */
    record Watcher(Consumer<String> onValue, Consumer<String> onEnd) {}

    void put(String key, String value) throws Exception;

    /** Returns an empty string for an absent key. */
    String get(String key) throws Exception;

    /** Begins a watch. Returns false if the library has no such watch. */
    boolean watch(String key, boolean requireLeader, Watcher watcher) throws Exception;

    /** Acquires a lock whose key begins with {@code name/}, and keeps its lease alive. */
    void lock(String name, Consumer<String> onLoss) throws Exception;

    /** Called when the watches and the lock exist. */
    default void onStreamsOpened() throws Exception {}

    /** Called when the faulty member is back. */
    default void onRecovery() throws Exception {}
}
