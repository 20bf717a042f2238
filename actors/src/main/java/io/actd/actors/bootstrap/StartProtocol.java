package io.actd.actors.bootstrap;

import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.MembershipMode.JoinRules;
import io.actd.actors.bootstrap.MembershipMode.LocalMember;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.peer.PeerAddress;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes a process a member of its cluster, and keeps it in contact with the other members (ADR 8). It is a state
 * machine that takes events and returns effects. It has no threads, clocks, files or sockets, and it is not
 * thread-safe.
 *
 * <p>A process without a usable WAL is {@link Joining}, and one with a member ID is {@link Running}. In both states it
 * sends requests to the addresses that it knows, and answers those of other processes. An address is only a hint: the
 * response tells who is there.
 */
public final class StartProtocol {
    /**
     * A request to one address. That address gets no other request until {@link Responded} or {@link Failed} is
     * reported.
     */
    public record Query(ClusterInfoRequest request, int bootstrapRound) {
        public String address() {
            return request.getAddress();
        }
    }

    /**
     * The state of the process when an event is handled.
     *
     * @param nanos the time on a monotonic clock
     * @param member null until the member has opened its files
     */
    public record Observation(
            long nanos, long epochMillis, @Nullable LocalMember member) {}

    /** Something that has happened. */
    public sealed interface Event {}

    /** The {@link #tickInterval} has passed, or the member has opened its files or has caught up. */
    public record Tick() implements Event {}

    /** The flags currently lead to these addresses. The protocol decides nothing before the first such event. */
    public record Discovered(List<String> addresses) implements Event {}

    /** A member of another incarnation has dialed from these peer URLs. */
    public record Contacted(List<String> peerUrls) implements Event {}

    /**
     * The member has loaded a store whose cluster version is {@linkplain ServerVersion#isOutdated outdated}, and waits
     * for {@link Upgrade}.
     *
     * @param voters the IDs of those members that vote
     */
    public record LoadedOutdated(List<Member> members, Set<Long> voters) implements Event {}

    /** A request has arrived. Answer it with {@link #response} afterwards. */
    public record Requested(ClusterInfoRequest request) implements Event {}

    /** The address has accepted the connection. */
    public record Connected(Query query) implements Event {}

    /** The process at the address has responded. */
    public record Responded(Query query, ClusterInfoResponse response) implements Event {}

    /**
     * There is no response. If the address has accepted the connection, a process runs there, and it may be a member.
     */
    public record Failed(Query query, boolean connected, String error) implements Event {}

    /** Something to do. Execute the effects in order. */
    public sealed interface Effect {}

    /** Send the request. */
    public record Ask(Query query) implements Effect {}

    /** Durably record that this incarnation exists, so that the disk never bootstraps another. */
    public record RecordIncarnation(Incarnation incarnation) implements Effect {}

    /** Set old files aside, durably record the incarnation, and start this member. */
    public record StartMember(
            long memberId, long clusterId, MemberConfig.Start start, List<Member> members, Incarnation incarnation)
            implements Effect {}

    /** Tell the peer transport where a member has responded. */
    public record Introduce(PeerAddress found) implements Effect {}

    /** Propose this change. It is repeated if it does not take effect. */
    public record ChangeMembers(MemberChange change) implements Effect {}

    /** Let the operator know that a second cluster responds at this address. */
    public record ReportOtherCluster(String address) implements Effect {}

    /** Start the actors of the member that has reported {@link LoadedOutdated}. They will write to its files. */
    public record Upgrade() implements Effect {}

    /** Start to serve clients. */
    public record Serve() implements Effect {}

    /** Log a warning with these fields. */
    public record Warn(String message, Map<String, List<String>> fields) implements Effect {}

    /**
     * This member has bootstrapped a cluster that exists already with these members. Record that, and restart. No
     * effect follows.
     */
    public record Supersede(MarkerFile.Members existing) implements Effect {}

    /** Stop this start or this member. The reason is for the operator. No effect follows. */
    public record Stop(Cause cause, String reason) implements Effect {
        /** Determines what the process does next. */
        public enum Cause {
            /** It cannot be a member with these flags or this data. */
            REJECTED,
            /** The cluster has removed the member, or no longer accepts its name. */
            REMOVED,
            /** The cluster considers the member's disk lost, and has given its place to another disk. */
            REPLACED,
            /** The disk has lost the log of a member. It can join again with a new identity. */
            DISK_USED,
            /**
             * The member has bootstrapped a cluster that exists already, and has written {@link MarkerFile#SUPERSEDED}.
             */
            SUPERSEDED
        }
    }

    private final StartContext context;
    private StartState state;
    private @Nullable List<String> discovered;

    private StartProtocol(StartContext context, StartState state) {
        this.context = context;
        this.state = state;
    }

    /**
     * Begins the start of a process whose disk has no WAL.
     *
     * @param processId random for each start, and not 0
     */
    public static StartProtocol first(StartFlags flags, long processId, Observation now, DiskIdentity disk) {
        var context = new StartContext(flags, processId, now);
        return new StartProtocol(context, new Joining(context, disk, null));
    }

    /**
     * Begins the start of a former member that needs a new ID. It never bootstraps, and it writes nothing until it is
     * accepted.
     *
     * @param disk a new identity
     * @param incarnationId the incarnation that it has belonged to, which its {@link JoinRules} may insist on; 0 for
     *     any
     */
    public static StartProtocol rejoin(
            StartFlags flags, long processId, Observation now, DiskIdentity disk, long incarnationId) {
        var context = new StartContext(flags, processId, now);
        return new StartProtocol(context, new Joining(context, disk, incarnationId));
    }

    /** Begins the start of a member with a WAL. */
    public static StartProtocol restart(
            StartFlags flags, long processId, Observation now, WalMetadata wal, Incarnation incarnation) {
        var context = new StartContext(flags, processId, now);
        var response = ClusterInfoResponse.newBuilder()
                .setClusterId(wal.clusterId())
                .setIncarnation(ClusterDescription.encode(incarnation));
        return new StartProtocol(context, new Running(context, wal.memberId(), response.build()));
    }

    /** Handles an event, and returns what to do. */
    public List<Effect> step(Event event, Observation now) {
        if (context.hasStopped()) return List.of();
        boolean first = discovered == null;
        if (event instanceof Discovered(var addresses)) discovered = addresses;
        context.begin(now, discovered == null ? List.of() : discovered);
        switch (event) {
            case Tick tick -> {
                if (!first) state.onTick();
            }
            case Discovered again -> {
                if (first) state.onTick();
            }
            case Contacted(var peerUrls) -> dialBack(peerUrls);
            case LoadedOutdated loaded -> state.onLoadedOutdated(loaded);
            case Requested(var request) -> onRequested(request);
            case Connected(var query) -> state.onConnected(query);
            case Responded(var query, var response) -> {
                context.onResponse(query.address(), response);
                state.onResponse(query, response);
            }
            case Failed(var query, var connected, var error) -> {
                context.addresses.endRequest(query.address(), null, error);
                state.onFailure(query, connected);
            }
        }
        if (discovered != null && !context.hasStopped()) state = state.advance();
        return context.effects();
    }

    private void onRequested(ClusterInfoRequest request) {
        if (request.getProcessId() == context.processId) return;
        context.onRequest(request);
        state.onRequest(request);
        dialBack(request.getDialBackUrlsList());
    }

    /**
     * Learns these URLs, and sends requests to them. These requests do not ask the receiver to dial back in turn,
     * because that would never end.
     */
    private void dialBack(List<String> urls) {
        context.addresses.learn(urls, context.nanos()).forEach(address -> state.ask(address, false));
    }

    /**
     * Returns what this process says about itself. The description of its cluster comes from the
     * {@link ClusterInfoService}.
     */
    public ClusterInfoResponse response(ClusterInfoRequest request) {
        var response = state.response().toBuilder()
                .setProcessId(context.processId)
                .setServerVersion(ServerVersion.CURRENT.toString())
                .addAllDialBackErrors(context.addresses.errors(request.getDialBackUrlsList()::contains));
        var flags = context.flags.mode().processFlags();
        return (flags == null ? response : response.setFlags(flags)).build();
    }

    /** Returns the time after which the next {@link Tick} is due. */
    public Duration tickInterval() {
        return state.tickInterval();
    }

    /**
     * Returns why it is not safe yet to restart the next member of a rollout, for the operator; empty if it is safe.
     */
    public String notReadyReason() {
        return state.notReadyReason();
    }
}
