package io.actd.simulation.cluster;

import io.actd.actors.bootstrap.JoinAcceptor;
import io.actd.actors.bootstrap.JoinCodec;
import io.actd.actors.bootstrap.ManagedStart;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.wal.Wal;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.join.ProcessFlags;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Does for one process with managed membership what {@code node} does around the member. {@link ManagedStart} and {@link JoinAcceptor}
 * decide, as in production. Only their transport is simulated; it is subject to partitions, and discovery finds all hosts.
 */
final class ManagedProcess {
    private static final long POLL_NANOS = 200_000_000L;
    private static final long REMOVAL_POLL_NANOS = 2_000_000_000L;
    private static final long MAX_LATENCY_NANOS = 20_000_000L;

    private final Host host;
    private final MemberConfig config;
    private final MemberInstance instance;
    private final Environment environment;
    private final ProcessFlags flags;
    private final JoinAcceptor acceptor;
    private final Map<String, Host> hostsByUrl = new TreeMap<>();

    /** Null if the process has started with a usable WAL. */
    private @Nullable ManagedStart start;

    ManagedProcess(Host host, MemberInstance instance, Environment environment) {
        this.host = host;
        this.config = host.flags();
        this.instance = instance;
        this.environment = environment;
        var settings = Objects.requireNonNull(config.reconfiguration().managed());
        this.flags = ProcessFlags.newBuilder()
                .setName(config.self().getName())
                .addAllPeerUrls(config.self().getPeerURLsList())
                .addAllInitialMembers(
                        config.initialMembers().stream().map(Member::getName).toList())
                .setVoters(settings.getVoters())
                .setLeaderZone(settings.getLeaderZone())
                .setServerVersion(config.serverVersion())
                .setReplaceLostDisks(true)
                .build();
        this.acceptor = new JoinAcceptor(flags, environment.clock(), config.electionTimeout());
        host.peers().hosts().forEach(each -> hostsByUrl.put(each.flags().self().getPeerURLs(0), each));
    }

    /** @param rejoin whether the process gives up its member, and joins under a new ID */
    void start(boolean rejoin) {
        if (rejoin) {
            var former = DiskIdentity.read(environment.disk(), config.walDir());
            var disk = DiskIdentity.generate(environment);
            start = ManagedStart.rejoin(
                    flags,
                    disk,
                    former == null ? 0 : former.incarnation().id(),
                    environment.clock(),
                    config.electionTimeout());
            poll(start, disk);
        } else if (Wal.exists(environment.disk(), config.walDir())) {
            var metadata = Wal.readMetadata(environment.disk(), config.walDir());
            run(metadata.memberId(), metadata.clusterId(), MemberConfig.Start.JOIN, List.of());
        } else {
            var disk = DiskIdentity.of(environment, config.walDir());
            start = ManagedStart.first(flags, disk, environment.clock(), config.electionTimeout());
            poll(start, disk);
        }
    }

    private void poll(ManagedStart starting, DiskIdentity disk) {
        for (var query : starting.poll(hostsByUrl.keySet()))
            ask(
                    query.address(),
                    query.request(),
                    response -> starting.onResponse(query, response),
                    () -> starting.onFailure(query, false, "unreachable"));
        instance.process().after(POLL_NANOS, "decide", () -> instance.exitOnFailure(() -> decide(starting, disk)));
    }

    private void decide(ManagedStart starting, DiskIdentity before) {
        var found = starting.found();
        var disk = found.id() == before.incarnation().id()
                ? before
                : before.withIncarnation(found, environment, config.walDir());
        switch (starting.decide()) {
            case ManagedStart.Waiting waiting -> poll(starting, disk);
            case ManagedStart.Rejected rejected -> onRejected(rejected);
            case ManagedStart.Accepted accepted -> {
                if (Wal.exists(environment.disk(), config.walDir())) setFilesAside(disk);
                disk.withIncarnation(accepted.incarnation(), environment, config.walDir());
                run(accepted.memberId(), accepted.clusterId(), accepted.start(), accepted.members());
            }
        }
    }

    private void onRejected(ManagedStart.Rejected rejected) {
        host.trace(rejected.reason());
        switch (rejected.kind()) {
            case DISK_USED -> host.rejoin();
            case DRAINED -> {
                host.decommission();
                host.stop(Host.ExitCause.STOPPED);
            }
            default -> instance.fail(new IllegalStateException(rejected.reason()));
        }
    }

    private void setFilesAside(DiskIdentity next) {
        try {
            environment
                    .disk()
                    .rename(config.dataDir().resolve("member"), config.dataDir().resolve("before-" + next.disk()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void run(long memberId, long clusterId, MemberConfig.Start how, List<Member> members) {
        instance.run(
                config.withIdentity(config.self().toBuilder().setID(memberId).build(), clusterId, how, members));
        pollForRemoval();
    }

    /** Asks one peer, or all if the member has no leader. */
    private void pollForRemoval() {
        instance.process().after(REMOVAL_POLL_NANOS, "removed?", this::pollForRemoval);
        var member = instance.openedApi();
        if (member == null) return;
        var request =
                ClusterInfoRequest.newBuilder().setAbout(member.memberId()).build();
        var urls = List.copyOf(hostsByUrl.keySet());
        Consumer<ClusterInfoResponse> onResponse = response -> {
            if (response.getRemoved()) host.rejoin();
        };
        for (var url : member.status().hasLeader()
                ? List.of(urls.get(environment.random().nextInt(urls.size())))
                : urls) ask(url, request, onResponse, () -> {});
    }

    private void ask(
            String url, ClusterInfoRequest request, Consumer<ClusterInfoResponse> onResponse, Runnable onFailure) {
        var peer = Objects.requireNonNull(hostsByUrl.get(url));
        afterLatency(() -> {
            var response = host.peers().isReachable(peer) ? peer.respond(request) : null;
            afterLatency(response == null ? onFailure : () -> onResponse.accept(response));
        });
    }

    private void afterLatency(Runnable next) {
        instance.process().after(environment.random().nextLong(MAX_LATENCY_NANOS), "asked", next);
    }

    ClusterInfoResponse respond(ClusterInfoRequest request) {
        var description = JoinCodec.encode(instance.describe(request.getAbout(), 0));
        return acceptor.respond(
                request,
                start == null || description.hasIncarnation() ? description : start.response(),
                instance.api());
    }
}
