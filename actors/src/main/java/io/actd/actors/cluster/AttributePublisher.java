package io.actd.actors.cluster;

import io.actd.actors.api.MemberChange;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.membership.Attributes;
import io.actd.protocol.membership.ClusterMemberAttrSetRequest;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import java.util.ArrayList;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes this member's name and client URLs (spec M-2) and, on the leader, sets the cluster version (spec OP-53,
 * MT-17). Both are proposed repeatedly until they are applied locally. By then everything committed earlier is applied
 * too.
 *
 * <p>A member that replaces one with a lost disk starts as a learner and requests its own promotion. It counts as
 * published only once it is a voter, so that clients never reach a learner there.
 *
 * <p>Sender: the guardian, at each leader change. Limits: one proposal of each kind at a time. A proposal without an
 * outcome after one election timeout is repeated, which is harmless. That is necessary when a snapshot from the leader
 * already contains the proposal, because this member then never applies it.
 *
 * <p>On failure: restarted. It then publishes everything again.
 */
public final class AttributePublisher extends AbstractTimerBehavior<AttributePublisher.Command> {
    private static final Logger log = LoggerFactory.getLogger(AttributePublisher.class);

    /** Messages to this actor. */
    public sealed interface Command {}

    /** The leader has changed, or there is none. */
    public record LeaderChanged() implements Command {}

    private record Published(int attempt, Outcome outcome) implements Command {}

    private record Promoted(Outcome outcome) implements Command {}

    private record VersionSet(ServerVersion version, boolean initial, Outcome outcome) implements Command {}

    /** Sent by the timer to retry unfinished work. */
    private record Tick() implements Command {}

    private static final int TICKS_PER_ELECTION_TIMEOUT = 4;

    /** Ticks for which a new leader waits for peer versions that it does not know yet. */
    private static final int VERSION_WAIT_TICKS = TICKS_PER_ELECTION_TIMEOUT;

    /** A member that stays behind serves after this many attempts, because slow service is better than none. */
    private static final int MAX_LATE_ATTEMPTS = 10;

    private final MemberApi member;

    private final MemberConfig config;
    private final Runnable onPublished;
    private boolean published;

    private boolean notified;
    private int attempt;
    private int lateAttempts;

    private boolean settingVersion;

    /** Ticks for which the publication in flight is still awaited; 0 if there is none. */
    private int publishTicksLeft;

    /** Ticks for which the promotion in flight is still awaited; 0 if there is none. */
    private int promoteTicksLeft;
    /** Ticks since the last leader change. */
    private int ticks;

    private AttributePublisher(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberApi member,
            MemberConfig config,
            Runnable onPublished) {
        super(context, timers);
        this.member = member;

        this.config = config;
        this.onPublished = onPublished;
        scheduleTick();
        advance();
    }

    /** Creates the behavior. It runs {@code onPublished}, which must not block, once, and again after a restart. */
    public static Behavior<Command> create(MemberApi member, MemberConfig config, Runnable onPublished) {
        return setup((context, timers) -> new AttributePublisher(context, timers, member, config, onPublished));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case LeaderChanged changed -> {
                ticks = 0;
                advance();
            }
            case Tick tick -> {
                ticks++;
                if (publishTicksLeft > 0) publishTicksLeft--;
                if (promoteTicksLeft > 0) promoteTicksLeft--;
                advance();
                scheduleTick();
            }
            case Published result -> onPublished(result);
            case Promoted result -> {
                promoteTicksLeft = 0;
                if (result.outcome() instanceof Outcome.Success) advance(); // otherwise retried at the next tick
            }
            case VersionSet result -> onVersionSet(result);
        }
        return this;
    }

    /**
     * Schedules the next tick, at a longer interval once the member has started. After the start, only an upgrade of
     * the other members can bring new work.
     */
    private void scheduleTick() {
        boolean started = notified && member.state().members().version() != null;
        timers.startSingleTimer(
                new Tick(), config.electionTimeout().dividedBy(started ? 1 : TICKS_PER_ELECTION_TIMEOUT));
    }

    private void advance() {
        var status = member.status();
        if (!published && publishTicksLeft == 0 && status.hasLeader()) publish();
        if (published && !settingVersion && status.isLeader()) decideVersion();
        if (!published || notified) return;
        if (member.state().members().isAutoPromote(member.memberId())) {
            if (promoteTicksLeft == 0 && status.hasLeader()) promote();
        } else {
            notified = true;
            onPublished.run();
        }
    }

    private void promote() {
        promoteTicksLeft = TICKS_PER_ELECTION_TIMEOUT;
        var self = getContext().getSelf();
        member.changeMembers(new MemberChange.Promote(member.memberId()), outcome -> self.tell(new Promoted(outcome)));
    }

    private void publish() {
        publishTicksLeft = TICKS_PER_ELECTION_TIMEOUT;
        int number = ++attempt;
        var attributes = Attributes.newBuilder()
                .setName(config.self().getName())
                .addAllClientUrls(config.self().getClientURLsList());
        var request = InternalRaftRequest.newBuilder()
                .setClusterMemberAttrSet(ClusterMemberAttrSetRequest.newBuilder()
                        .setMemberID(config.self().getID())
                        .setMemberAttributes(attributes));
        var self = getContext().getSelf();
        member.propose(member.internalCommand(request), outcome -> self.tell(new Published(number, outcome)));
    }

    private void onPublished(Published result) {
        if (published) return;
        if (result.outcome() instanceof Outcome.Failure failure) {
            if (result.attempt() != attempt) return;
            publishTicksLeft = 0;
            log.warn(
                    "failed to publish local member to cluster through raft: {}",
                    failure.error().text());
            return;
        }
        // A member that has taken longer than an election timeout is still catching up, and would fail its first calls.
        if (result.attempt() != attempt && ++lateAttempts < MAX_LATE_ATTEMPTS) return;
        published = true;
        log.atInfo()
                .addKeyValue("local-member-id", Long.toHexString(config.self().getID()))
                .addKeyValue(
                        "local-member-attributes",
                        config.self().getName() + " " + config.self().getClientURLsList())
                .log("published local member to cluster through raft");
        advance();
    }

    private void decideVersion() {
        var table = member.state().members();
        var current = table.version();
        var known = new ArrayList<@Nullable ServerVersion>();
        for (var one : table.all()) {
            long id = one.getID();
            if (id == member.memberId()) known.add(ServerVersion.parse(config.serverVersion()));
            else known.add(member.connections().versionOf(id));
        }
        // Connected members report their version within half an election timeout; the rest may never start.
        if (current == null && known.contains(null) && ticks < VERSION_WAIT_TICKS) return;
        // Members that have bootstrapped in this mode support it, even if one fails before it says so.
        if (current == null && config.reconfiguration().autoJoin()) {
            known.replaceAll(version -> version == null ? ServerVersion.OLDEST_PEER : version);
        }
        var decided = ClusterVersionPolicy.of(current, known);
        if (decided != null) setVersion(decided, current == null);
    }

    private void setVersion(ServerVersion version, boolean initial) {
        settingVersion = true;
        var request = InternalRaftRequest.newBuilder()
                .setUnixMillis(member.state().proposals().unixMillis(version)) // begins the map from times to revisions
                .setClusterVersionSet(ClusterVersionSetRequest.newBuilder().setVer(version.toString()));
        var self = getContext().getSelf();
        // Only this leader may propose this version: a later leader may know more.
        long term = member.status().term();
        member.proposeInTerm(
                term, member.internalCommand(request), outcome -> self.tell(new VersionSet(version, initial, outcome)));
    }

    private void onVersionSet(VersionSet result) {
        settingVersion = false;
        if (result.outcome() instanceof Outcome.Success) {
            log.atInfo()
                    .addKeyValue("cluster-version", result.version())
                    .log(result.initial() ? "set initial cluster version" : "updated cluster version");
        }
    }
}
