package io.actd.simulation.cluster;

import io.actd.actors.bootstrap.BootstrapProtocol;
import io.actd.actors.bootstrap.ClusterDescription.DiskStatus;
import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.api.Member;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * A process without a WAL, until it knows its member id (ADR 8). It decides with the same classes as a real process:
 * {@link BootstrapProtocol} and the responses of its peers. Only the transport of the queries is simulated; it is
 * subject to partitions.
 */
final class BootstrappingProcess {
    private static final long QUERY_INTERVAL_NANOS = 100_000_000L;
    private static final long ROUND_TRIP_NANOS = 1_000_000L;

    private final Host self;
    private final MemberConfig flags;
    private final VirtualProcess process;
    private final Peers peers;
    private final DiskIdentity disk;
    private final BootstrapProtocol protocol;
    private final BiConsumer<MemberConfig, Incarnation> onBootstrapped;
    private final Set<Host> pendingQueries = new HashSet<>();
    /** The id of the member that this disk is to replace; 0 until that is known. */
    private long replacedMemberId;

    private boolean done;

    /** @param onBootstrapped receives, once, the member's configuration and the cluster incarnation */
    BootstrappingProcess(
            Peers peers,
            VirtualProcess process,
            DiskIdentity disk,
            BiConsumer<MemberConfig, Incarnation> onBootstrapped) {
        this.self = peers.self();
        this.flags = self.flags();
        this.process = process;
        this.peers = peers;
        this.disk = disk;
        this.onBootstrapped = onBootstrapped;
        var initialMemberIds =
                flags.initialMembers().stream().map(Member::getID).collect(Collectors.toSet());
        this.protocol = new BootstrapProtocol(flags.clusterId(), flags.self().getID(), disk.disk(), initialMemberIds);
    }

    /** Returns the response to a peer's query. */
    DescribeResponse response() {
        return isInitialMember() ? protocol.response() : NotReady.INSTANCE;
    }

    private boolean isInitialMember() {
        return flags.initialMembers().stream()
                .anyMatch(member -> member.getID() == flags.self().getID());
    }

    void query() {
        if (isInitialMember() && protocol.isBootstrapped()) {
            done = true;
            // A real initial member passes the wall-clock time; here all use the same constant.
            onBootstrapped.accept(flags, protocol.incarnation(1));
        }
        if (done) return;
        for (var peer : peers.all()) if (pendingQueries.add(peer)) query(peer);
        process.after(QUERY_INTERVAL_NANOS, "ask", this::query);
    }

    private void query(Host peer) {
        int round = protocol.round();
        long memberId = replacedMemberId == 0 ? flags.self().getID() : replacedMemberId;
        long replacement = replacedMemberId == 0 ? 0 : disk.disk();
        process.after(ROUND_TRIP_NANOS, "asked", () -> {
            pendingQueries.remove(peer);
            if (peers.isReachable(peer)) onResponse(round, peer.describe(memberId, replacement));
        });
    }

    private void onResponse(int round, DescribeResponse response) {
        if (done) return;
        switch (response) {
            case NotReady notReady -> {}
            case Starting starting -> {}
            case Bootstrapping peer -> protocol.onResponse(round, peer);
            case Described described -> {
                protocol.onPeerBootstrapped(described.cluster().incarnation().initialDisks());
                if (!protocol.isBootstrapped() || !isInitialMember()) join(described);
            }
        }
    }

    private void join(Described described) {
        var running = described.cluster();
        var urls = flags.self().getPeerURLsList();
        var registered = running.members().stream()
                .filter(member -> member.getPeerURLsList().equals(urls))
                .findFirst();
        if (registered.isEmpty()) return;
        var status = running.diskStatus(registered.get(), disk.disk());
        switch (self.ignoresDiskIdentity() && status == DiskStatus.MISMATCH ? DiskStatus.REGISTERED : status) {
            case REGISTERED, FIRST -> {
                done = true;
                var config = protocol.isUnfinishedBootstrap(registered.get(), running.incarnation())
                        ? flags
                        : flags.rejoinAs(registered.get().getID(), running.members());
                onBootstrapped.accept(config, running.incarnation());
            }
            case AWAITING_REGISTRATION, MISMATCH -> {
                done = described.replacementRemoved();
                replacedMemberId = registered.get().getID();
                if (done) self.discardData();
            }
        }
    }
}
