package io.actd.extensions.managed;

import com.google.common.collect.Iterables;
import io.actd.actors.bootstrap.MembershipMode.JoinRules;
import io.actd.actors.bootstrap.MembershipMode.Joiner;
import io.actd.actors.bootstrap.StartContext;
import io.actd.protocol.join.ClusterIncarnation;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.join.JoinRejection;
import io.actd.protocol.join.JoinRequest;
import io.actd.protocol.join.ProcessFlags;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * With managed membership, the token identifies the cluster, and the leader's {@link JoinAcceptor} accepts a process as
 * a replica. Processes other than the initial members may have the data, so a bootstrap needs more precautions than
 * with manual membership.
 */
final class ManagedJoinRules implements JoinRules {
    /** A member that stays connected for this many election timeouts is not a crashed predecessor of this process. */
    private static final int CONNECTED_TIMEOUTS = 5;

    /**
     * Before a bootstrap, a process listens for this many election timeouts. A running member asks it within half of
     * one.
     */
    private static final int LISTEN_TIMEOUTS = 2;

    private final StartContext context;
    private final ProcessFlags flags;
    private final Joiner joiner;

    /** Null on a first start; otherwise the only incarnation that may be joined, or 0 for any. */
    private final @Nullable Long formerIncarnationId;

    private @Nullable Long connectedSinceNanos;

    ManagedJoinRules(StartContext context, ProcessFlags flags, Joiner joiner) {
        this.context = context;
        this.flags = flags;
        this.joiner = joiner;
        this.formerIncarnationId = joiner.formerIncarnationId();
    }

    @Override
    public @Nullable String whyForeign(String address, ClusterInfoResponse response) {
        if (response.hasFlags() && !response.getFlags().getToken().equals(flags.getToken())) {
            return address + " belongs to another cluster: its --initial-cluster-token differs";
        }
        boolean otherIncarnation = formerIncarnationId != null
                && formerIncarnationId != 0
                && response.hasIncarnation()
                && response.getIncarnation().getId() != formerIncarnationId;
        return otherIncarnation
                ? address + " belongs to another cluster incarnation; to join it, start with an empty data directory"
                : null;
    }

    @Override
    public long incarnationId(String address, ClusterInfoResponse response) {
        return whyForeign(address, response) == null ? response.getIncarnation().getId() : 0;
    }

    @Override
    public ClusterInfoRequest.Builder request(String address) {
        var request = ClusterInfoRequest.newBuilder();
        var last = context.responses().get(address);
        if (last == null || !last.getHasLeader() || whyForeign(address, last) != null) return request;
        long incarnation = last.getIncarnation().getId();
        if (!joiner.mayJoin(incarnation, true)) return request;
        return request.setJoin(JoinRequest.newBuilder()
                .setIncarnation(incarnation)
                .setFlags(flags.toBuilder().clearInitialMembers())
                .setDisk(joiner.diskId())
                .addAllUnreachedUrls(Iterables.filter(flags.getPeerUrlsList(), url -> !context.wasReachedAt(url))));
    }

    /**
     * Learns the cluster's incarnation from a request that has the same token. The sender may be a member that
     * discovery does not find, and that this process cannot dial.
     */
    @Override
    public void onRequest(ClusterInfoRequest request) {
        if (request.hasIncarnation() && request.getToken().equals(flags.getToken())) onFound(request.getIncarnation());
    }

    private void onFound(ClusterIncarnation incarnation) {
        if (knowsCluster() || incarnation.getId() == joiner.recordedIncarnationId()) return;
        joiner.recordIncarnation(incarnation);
    }

    @Override
    public void onResponse(ClusterInfoResponse response) {
        if (response.hasFlags() && response.hasIncarnation()) onFound(response.getIncarnation());
        if (response.hasRejection()) onRejection(response.getRejection());
    }

    private void onRejection(JoinRejection rejection) {
        var reason = "cannot join the cluster: " + rejection.getReason();
        switch (rejection.getKind()) {
            case TEMPORARY -> connectedSinceNanos = null;
            case CONNECTED -> {
                if (connectedSinceNanos == null) connectedSinceNanos = context.nanos();
                if (context.hasPassed(connectedSinceNanos, electionTimeouts(CONNECTED_TIMEOUTS))) {
                    context.stopAsRejected(reason);
                }
            }
            case DRAINED -> context.stopAsRemoved(reason);
            case DISK_USED -> context.stopAsDiskUsed(reason);
            case PERMANENT, UNRECOGNIZED -> context.stopAsRejected(reason);
        }
    }

    /**
     * Stops the start if only foreign clusters respond, and one at a configured address has a leader. An address may
     * have passed to another cluster, so that is an error only if no address leads to this one.
     */
    @Override
    public void checkRejected() {
        if (!joiner.mayJoin(0, false)) return;
        String reason = null;
        for (var entry : context.responses().entrySet()) {
            var foreign = whyForeign(entry.getKey(), entry.getValue());
            if (foreign == null) return;
            if (entry.getValue().getHasLeader() && context.isConfigured(entry.getKey())) reason = foreign;
        }
        if (reason != null) context.stopAsRejected("cannot join the cluster: " + reason);
    }

    /**
     * Returns whether this process was a member before, or has found an incarnation of its cluster. A bootstrap that
     * was interrupted before any WAL was created may be completed, but only by the same disks.
     */
    @Override
    public boolean knowsCluster() {
        return formerIncarnationId != null || (joiner.recordedIncarnationId() != 0 && !joiner.resumesBootstrap());
    }

    @Override
    public @Nullable String bootstrapConflict(Map<String, ClusterInfoResponse> responses) {
        var processesByNameOrUrl = new HashMap<String, Long>();
        namesAndUrls(flags).forEach(key -> processesByNameOrUrl.put(key, context.processId));
        for (var entry : responses.entrySet()) {
            var response = entry.getValue();
            var other = response.getFlags();
            if (!response.hasFlags()) return entry.getKey() + " runs without --voters";
            if (!response.hasBootstrapping()) continue;
            if (!settings(other).equals(settings(flags))) {
                return "conflicting settings: " + entry.getKey() + " has " + settings(other) + ", this member "
                        + settings(flags);
            }
            for (var key : namesAndUrls(other)) {
                if (processesByNameOrUrl.computeIfAbsent(key, absent -> response.getProcessId())
                        != response.getProcessId()) {
                    return "two processes have the name or peer URL " + key;
                }
            }
        }
        return null;
    }

    private static List<String> namesAndUrls(ProcessFlags process) {
        return Stream.concat(Stream.of(process.getName()), process.getPeerUrlsList().stream())
                .toList();
    }

    private static String settings(ProcessFlags process) {
        return "--initial-members=" + String.join(",", process.getInitialMembersList()) + " "
                + JoinAcceptor.settings(process.getVoters(), process.getLeaderZone());
    }

    @Override
    public @Nullable String bootstrapDelay() {
        if (!joiner.mayJoin(0, false)) {
            return "bootstrapping needs a response from every address that accepts connections";
        }
        if (!context.hasPassed(context.startNanos, electionTimeouts(LISTEN_TIMEOUTS))) {
            return "a member of an existing cluster may still make contact";
        }
        return flags.getInitialMembersCount() > 1 && isUnreached() ? unreached() : null;
    }

    private boolean isUnreached() {
        return flags.getPeerUrlsList().stream().noneMatch(context::wasReachedAt);
    }

    private String unreached() {
        return "no other member has reached this one at its peer URLs " + String.join(",", flags.getPeerUrlsList())
                + context.dialBackErrors() + "; check --initial-advertise-peer-urls";
    }

    @Override
    public @Nullable String waitReason() {
        for (var entry : context.responses().entrySet()) {
            var response = entry.getValue();
            if (response.getRejection().getKind() == JoinRejection.Kind.TEMPORARY
                    && response.hasRejection()
                    && isUnreached()) {
                return unreached();
            }
            if (response.hasRejection()) return response.getRejection().getReason();
            if (!response.hasFlags()) return entry.getKey() + " runs without --voters";
        }
        return null;
    }

    private Duration electionTimeouts(int count) {
        return context.flags.electionTimeout().multipliedBy(count);
    }
}
