package io.actd.junit5.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.PeerNetwork;
import io.actd.extensions.quota.QuotaTable;
import io.actd.node.config.NodeConfig;
import io.actd.node.server.HostProcess;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.node.server.StartupException;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.Platform;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.extension.QuotaUsage;
import io.actd.statemachine.lease.LeaseTable.LeaseInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.rocksdb.util.Environment;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member inside the test's JVM, or inside that of {@code ServerMain}. The proxy for {@code io.actd.junit5.Server}
 * calls these methods by name, so the names must match.
 */
public final class EmbeddedServer {
    private static final Duration EXPIRY_TIMEOUT = Duration.ofSeconds(5);

    private final PartitionableNetwork partitionable = new PartitionableNetwork();
    private final AdvancingClock clock = new AdvancingClock();
    private final Node node;

    /**
     * Starts the member.
     *
     * @param log level of the messages on standard output, e.g. {@code WARN}
     */
    public EmbeddedServer(Map<String, String> flags, String log) throws StartupException {
        synchronized (EmbeddedServer.class) { // members that start together would log before the level is set
            if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
                context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.valueOf(log));
            }
        }
        checkStorageEngine();
        node = Node.start(NodeConfig.parse(flags), new Failpoints(), new HostProcess() {
            @Override
            public Clock clock() {
                return clock;
            }

            @Override
            public PeerNetwork network(PeerNetwork network) {
                return partitionable.wrap(network);
            }

            @Override
            public void onExit(NodeExit exit, String reason) {}
        });
    }

    /** RocksDB's own error does not say what to do, and makes the next member wait for the library. */
    private void checkStorageEngine() throws StartupException {
        if (Platform.isGlibcOnAmd64()) return;
        var library = Environment.getJniLibraryFileName("rocksdb");
        if (getClass().getClassLoader().getResource(library) != null) return;
        var jar = Environment.class.getProtectionDomain().getCodeSource().getLocation();
        throw new StartupException("actd-junit5 does not contain " + library
                + ", which this platform needs; add the test" + " dependency org.rocksdb:rocksdbjni:"
                + jar.getPath().replaceAll(".*rocksdbjni-|\\.jar$", ""));
    }

    /** The URL for clients. */
    public String url() {
        return node.clientUrls().get(0);
    }

    /** Whether the member is the leader. */
    public boolean isLeader() {
        return node.isLeader();
    }

    /** The index of the last log entry that the member has applied. */
    public long appliedIndex() {
        return node.member().state().appliedIndex();
    }

    /** The membership, the alarms, the quotas and whether authentication is enabled, as a text to compare. */
    public String administrativeState() {
        var state = node.member().state();
        var members = state.members().all().stream()
                .map(member -> member.getID() + " " + member.getPeerURLsList())
                .sorted()
                .toList();
        return members + " " + state.alarms().any(AlarmType.NOSPACE) + " "
                + state.alarms().any(AlarmType.CORRUPT) + " " + state.auth().enabled() + " "
                + QuotaTable.of(state.current()).list(null).stream()
                        .map(QuotaUsage::getQuota)
                        .toList() + " "
                + QuotaTable.of(state.current()).roles();
    }

    /** With {@code true}, drops all messages from and to other members; with {@code false}, stops doing so. */
    public void setPartitioned(boolean partitioned) {
        partitionable.setPartitioned(partitioned);
    }

    /**
     * Moves this member's clock forward, to test how an application handles an expired lease. Requests in flight may
     * time out. Only the leader expires leases; there, this waits up to five seconds until the leases with less than a
     * second left have expired.
     */
    public void advanceClock(Duration time) {
        var member = node.member();
        List<Long> leases = isLeader()
                ? member.state().leases().all().stream().map(LeaseInfo::leaseId).toList()
                : List.of();
        long deadline = System.nanoTime() + EXPIRY_TIMEOUT.toNanos();
        // A new leader responds only after it has started the lease timers.
        if (!leases.isEmpty()) isExpiring(member, leases.get(0), deadline);
        clock.advance(time);
        for (long lease : leases) {
            while (System.nanoTime() - deadline < 0 && isExpiring(member, lease, deadline)) {
                LockSupport.parkNanos(1_000_000);
            }
        }
    }

    /** True unless the leader reports that the lease is gone or has at least a second left. */
    private static boolean isExpiring(MemberApi leader, long lease, long deadlineNanos) {
        var stopping = new CompletableFuture<Boolean>();
        leader.forward(
                LeaseTimeToLiveRequest.newBuilder().setID(lease),
                outcome -> stopping.complete(!(outcome instanceof Outcome.Success success
                                && success.response() instanceof LeaseTimeToLiveResponse left)
                        || left.getTTL() == 0));
        return stopping.completeOnTimeout(true, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
                .join();
    }

    /** Stops the member. */
    public void close() {
        node.stop();
    }
}
