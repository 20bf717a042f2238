package io.actd.node.server;

import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.bootstrap.ClusterInfoClient;
import io.actd.actors.bootstrap.DuplicateBootstrapDetector;
import io.actd.actors.bootstrap.JoinCodec;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.member.MemberApi;
import io.actd.node.config.NodeConfig;
import io.actd.node.flag.BadValueException;
import io.actd.node.flag.Url;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.state.cluster.MemberIds;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this member has bootstrapped a cluster that already exists. The members of that cluster keep dialing
 * this member's URL. The monitor asks each of them to describe its cluster, and {@link DuplicateBootstrapDetector}
 * evaluates the response. Thread-safe.
 */
final class DuplicateBootstrapMonitor {
    private static final Logger log = LoggerFactory.getLogger(DuplicateBootstrapMonitor.class);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_REQUESTS = 16;

    private final ClusterInfoClient directoryClient;
    private final NodeConfig config;
    private final Environment environment;
    private final BooleanSupplier isReady;
    private final Map<String, CompletableFuture<Void>> requests = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> detected = new CompletableFuture<>();

    /** @param isReady whether the member has applied the log with which it started */
    DuplicateBootstrapMonitor(
            ClusterInfoClient directoryClient, NodeConfig config, Environment environment, BooleanSupplier isReady) {
        this.isReady = isReady;
        this.directoryClient = directoryClient;
        this.config = config;
        this.environment = environment;
    }

    /** Completes when this member must stop serving: normally if {@link MarkerFile#SUPERSEDED} was written, else exceptionally. */
    CompletableFuture<Void> detected() {
        return detected;
    }

    /** Completes when all in-flight requests have been evaluated or have timed out. */
    CompletableFuture<Void> idle() {
        return CompletableFuture.allOf(requests.values().toArray(CompletableFuture<?>[]::new));
    }

    /** Called when a member of another incarnation, with these peer URLs, tries to connect. Does not block. */
    void onOtherIncarnation(MemberApi member, List<String> peerUrls) {
        if (config.bootstrap().forceNew()
                || detected.isDone()
                || !(isManaged() || detector(member).isPossible())) return;
        // Every initial member took part in the bootstrap. If one of them now has another incarnation, the fault is
        // with its disk.
        boolean known = member.state().members().all().stream()
                .anyMatch(other -> !Collections.disjoint(other.getPeerURLsList(), peerUrls));
        requests.values().removeIf(CompletableFuture::isDone);
        if (known) return;
        for (var peerUrl : peerUrls) {
            if (requests.size() < MAX_REQUESTS) requests.computeIfAbsent(peerUrl, url -> query(member, url));
        }
    }

    private CompletableFuture<Void> query(MemberApi member, String url) {
        return directoryClient
                .network()
                .ask(url, ClusterInfoRequest.getDefaultInstance(), REQUEST_TIMEOUT, () -> {})
                .thenAcceptAsync(
                        response -> evaluate(member, url, response), Thread::startVirtualThread) // may write a file
                .exceptionally(failure -> null); // the peer's next handshake causes the next request
    }

    private DuplicateBootstrapDetector detector(MemberApi member) {
        var incarnation = member.disk().incarnation();
        return new DuplicateBootstrapDetector(
                member.clusterId(),
                incarnation,
                member.disk().disk(),
                member.state().membership().voters(),
                Set.copyOf(ownUrls(member)),
                Duration.ofMillis(environment.clock().epochMillis() - incarnation.sinceMillis()));
    }

    private static List<String> ownUrls(MemberApi member) {
        var self = member.state().members().find(member.memberId());
        return self == null ? List.of() : self.getPeerURLsList();
    }

    private boolean isManaged() {
        return config.bootstrap().managed().isPresent();
    }

    /** Evaluates the response of a process of another incarnation. May write a file. */
    synchronized void evaluate(MemberApi member, String from, ClusterInfoResponse response) {
        if (!(JoinCodec.decode(response) instanceof Described described)) return;
        var detector = detector(member);
        boolean stops =
                switch (isManaged() ? detector.managedEvidence(response) : detector.evidence(described)) {
                    case NONE -> false;
                    case STALE_PEER -> isReady.getAsBoolean() && !ClientWriteDetector.hasWrites(member.state());
                    case LIVE_CLUSTER -> true;
                };
        if (!stops || detected.isDone()) return;
        log.atWarn()
                .addKeyValue("cluster-id", MemberIds.hex(member.clusterId()))
                .addKeyValue(
                        "local-incarnation",
                        MemberIds.hex(member.disk().incarnation().id()))
                .addKeyValue(
                        "remote-incarnation", MemberIds.hex(described.cluster().incarnationId()))
                .addKeyValue("remote-peer-url", from)
                .log(
                        "this member has bootstrapped a cluster that exists already; it stops serving clients. If a new cluster was"
                                + " intended, stop the old members and start with an empty data directory");
        try {
            MarkerFile.SUPERSEDED.write(environment, config.dataDir(), members(described.cluster(), ownUrls(member)));
            detected.complete(null);
        } catch (UncheckedIOException e) {
            detected.completeExceptionally(e);
        }
    }

    private MarkerFile.Members members(ClusterDescription cluster, List<String> ownUrls) {
        var urls = new HashMap<String, List<String>>();
        urls.put(config.name(), ownUrls);
        for (var other : cluster.members()) {
            if (other.getPeerURLsCount() == 0 || !Collections.disjoint(other.getPeerURLsList(), ownUrls)) continue;
            // A member that has never run has no name, and names need not be unique.
            boolean usable = !other.getName().isEmpty() && !urls.containsKey(other.getName());
            urls.put(usable ? other.getName() : MemberIds.hex(other.getID()), other.getPeerURLsList());
        }
        return new MarkerFile.Members(config.name(), urls);
    }

    /**
     * Returns the configuration with which a stopped member joins the existing cluster.
     *
     * @param existing the content of its {@link MarkerFile#SUPERSEDED}
     * @throws StartupException if clients have written to this member: only the operator may discard those writes
     */
    static NodeConfig rejoinConfig(NodeConfig config, Disk disk, MarkerFile.Members existing) throws StartupException {
        if (ClientWriteDetector.mayHaveWrites(disk, config.walDir())) {
            throw new StartupException(
                    "this member was started with an empty data directory and bootstrapped a cluster "
                            + "that exists already. It has accepted writes that the existing cluster does not have, so it serves "
                            + "no clients and keeps its data. To rejoin, move " + config.dataDir()
                            + (config.walDir().startsWith(config.dataDir()) ? "" : " and " + config.walDir())
                            + " aside and start this member "
                            + (config.bootstrap().managed().isPresent()
                                    ? "again"
                                    : "with --initial-cluster=" + existing.initialCluster()
                                            + " --initial-cluster-state=existing")
                            + ". To read the writes, start a member on the moved directory "
                            + "with --force-new-cluster and other ports. To continue with this member's data instead, stop the others and start it "
                            + "once with --force-new-cluster");
        }
        try {
            return config.joining(Url.parseMap(existing.initialCluster()));
        } catch (BadValueException e) {
            throw new StartupException("cannot rejoin " + existing.initialCluster() + ": " + e.getMessage(), e);
        }
    }
}
