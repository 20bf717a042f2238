package io.actd.actors.maintenance;

import com.google.common.collect.Maps;
import io.actd.actors.api.SpaceShortage;
import io.actd.actors.api.TransferReason;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.cluster.StatusExchange;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.snapshot.SnapshotRoom;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.DiskSpace;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.identity.MemberIds;
import io.actd.persistence.wal.Wal;
import io.actd.protocol.Feature;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.MemberStatus;
import io.actd.statemachine.CommandPayload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the free space on the disks of the store and the WAL. Near the reserve it frees what this member does not need.
 * Below the reserve, the member is <i>dispensable</i> if it is a learner, or a quorum of other voters reports no problem.
 * It then hands over its leadership and reports a {@link SpaceShortage}. Otherwise it raises NOSPACE, as for an exceeded quota,
 * and again if the operator disarms it too early. Reads, deletes, compactions and revocations continue in the remaining space.
 *
 * <p>It also raises the alarm when the replicated state exceeds its memory budget on this member. Members check that
 * budget before they propose, so this happens only if peers have larger heaps.
 *
 * <p>It clears this member's alarm once the disks, the backend quota and the heap have all had room to spare for a few
 * seconds; the disks of a dispensable member do not count. It also clears the alarm of a member that was removed, has become a
 * replica or does not follow this leader, but never one that a client raised.
 *
 * <p>A replica raises no alarm. It reports a {@link SpaceShortage} instead, until it has room to spare again.
 *
 * <p>Sender: its own timer. Limits: one proposal or transfer at a time. On failure, such as an I/O error from the file system, it
 * is restarted with backoff and loses no important state. File system calls may block, so it runs on the blocking
 * dispatcher.
 */
public final class SpaceMonitor extends AbstractMatchingBehavior<SpaceMonitor.Command> {
    private static final Logger log = LoggerFactory.getLogger(SpaceMonitor.class);

    /** Messages to this actor. */
    public sealed interface Command {}

    /** What takes space on the member's disks. */
    public record Storage(Disk disk, Wal wal, ActorRef<StoreFlusher.Command> flusher, SnapshotRoom snapshot) {}

    private record Tick() implements Command {}

    /** The peers that are up have had the time to connect to this process. */
    private record PeersConnected() implements Command {}

    /** The statuses of the other voters by their IDs, which were requested because of this measurement. */
    private record Polled(DiskSpace space, Map<Long, MemberStatus> voters) implements Command {}

    /** The proposal or the transfer has completed. If it had no effect, a later tick retries. */
    private record Completed() implements Command {}

    /** Short enough that a fast disk writes only a fraction of the default reserve meanwhile. */
    private static final Duration INTERVAL = Duration.ofMillis(200);

    /** The interval while there is no shortage, and the disks have {@link #AMPLE_BYTES} above the reserve. */
    private static final Duration LONG_INTERVAL = Duration.ofSeconds(1);

    private static final long AMPLE_BYTES = 4L << 30;

    /** Old WAL segments and garbage are deleted to keep this much above the reserve, which is more than a new segment takes. */
    private static final long HEADROOM_BYTES = 128L << 20;

    /** With less free space, the entries that a member has missed would soon make the storage engine fail. */
    private static final long MIN_BYTES_TO_CATCH_UP = 80L << 20;

    /** The alarm is cleared after this many consecutive ticks with room to spare. */
    private static final int TICKS_BEFORE_CLEARING = 15;

    /** A limit has room to spare if one part in this many is free. */
    private static final int SPARE_DIVISOR = 10;

    /** A dispensable member stops following the log once it exceeds a limit by one part in this many. */
    private static final int OVERDRAFT_DIVISOR = 4;

    /** A small backend quota needs room for a large request instead, up to half of the quota. */
    private static final long LARGE_REQUEST_BYTES = 2 << 20;

    private final TimerScheduler<Command> timers;
    private final MemberApi member;
    private final MemberConfig config;
    private final Storage storage;
    private final Consumer<@Nullable SpaceShortage> onChecked;

    /** The free space has fallen below the reserve, and there has been no room to spare since. */
    private boolean lowOnSpace;

    /** The cluster has continued without this member during the current shortage. */
    private boolean leftBehind;

    private boolean starting = true;
    private boolean proposing;
    private int ticksWithRoom;

    private SpaceMonitor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            MemberApi member,
            MemberConfig config,
            Storage storage,
            Consumer<@Nullable SpaceShortage> onChecked) {
        super(context);
        this.member = member;
        this.config = config;
        this.storage = storage;
        this.onChecked = onChecked;
        this.timers = timers;
        timers.startSingleTimer(new Tick(), INTERVAL);
        timers.startSingleTimer(new PeersConnected(), config.electionTimeout().multipliedBy(3));
    }

    /**
     * Creates the behavior, which must run on a blocking dispatcher.
     *
     * @param onChecked receives the shortage, or null, after each check
     */
    public static Behavior<Command> create(
            MemberApi member, MemberConfig config, Storage storage, Consumer<@Nullable SpaceShortage> onChecked) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new SpaceMonitor(context, timers, member, config, storage, onChecked)));
    }

    /** Measures the disks of the store and the WAL, and returns the one with less space to spare. Blocking I/O. */
    public static DiskSpace fullerDisk(Disk disk, MemberConfig config) {
        var store = DiskSpace.of(disk, config.dataDir(), config.diskReserveBytes());
        var wal = DiskSpace.of(disk, config.walDir(), config.diskReserveBytes());
        return store.spareBytes() <= wal.spareBytes() ? store : wal;
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Tick tick -> onTick();
            case PeersConnected connected -> starting = false;
            case Polled polled -> onPolled(polled.space(), polled.voters());
            case Completed completed -> proposing = false;
        }
        return this;
    }

    private void onTick() {
        if (isTight(config.dataDir())) storage.flusher().tell(new StoreFlusher.FreeGarbage());
        while (isTight(config.walDir()) && storage.wal().deleteOldestSegment()) {}
        var space = fullerDisk(storage.disk(), config);
        boolean wasLow = lowOnSpace;
        lowOnSpace = wasLow ? space.missingFor(0) > 0 : space.spareBytes() < 0;
        leftBehind &= lowOnSpace;
        if (lowOnSpace && !wasLow) logLowSpace(space);
        if (wasLow && !lowOnSpace) log.info("free disk space is above the reserve again");
        if (lowOnSpace && !member.isLearner()) pollVoters(space);
        else react(space, member.isLearner());
    }

    private boolean isTight(Path directory) {
        return DiskSpace.of(storage.disk(), directory, config.diskReserveBytes())
                                .spareBytes()
                        < HEADROOM_BYTES
                || storage.snapshot().missingBytes() > 0;
    }

    private void pollVoters(DiskSpace space) {
        var statuses = new TreeMap<Long, CompletableFuture<MemberStatus>>();
        for (long voter : member.state().membership().voters()) {
            if (voter != member.memberId())
                statuses.put(voter, member.statusOf(voter).toCompletableFuture());
        }
        var all = CompletableFuture.allOf(statuses.values().toArray(CompletableFuture<?>[]::new));
        getContext()
                .pipeToSelf(
                        all,
                        (done, failure) -> new Polled(space, Maps.transformValues(statuses, CompletableFuture::join)));
    }

    /** Voters that run short at the same moment may all leave. Each then sees the problems of the others at its next poll. */
    private void onPolled(DiskSpace space, Map<Long, MemberStatus> voters) {
        var healthy = Maps.filterValues(
                voters, status -> StatusExchange.hasResponded(status) ? StatusExchange.canServe(status) : starting);
        boolean dispensable = healthy.size() >= member.state().membership().quorum();
        leftBehind |= dispensable && !starting && member.serviceStatus().shortage() != null;
        react(space, dispensable);
        if (!dispensable || proposing || !member.status().isLeader()) return;
        var self = getContext().getSelf();
        member.leaderPolicy().successors().stream()
                .filter(voter -> healthy.containsKey(voter) && StatusExchange.hasResponded(healthy.get(voter)))
                .findFirst()
                .ifPresent(voter -> {
                    proposing = true;
                    member.transferLeadership(voter, TransferReason.FULL_DISK, outcome -> self.tell(new Completed()));
                });
    }

    private void react(DiskSpace space, boolean dispensable) {
        boolean ample = space.spareBytes() >= AMPLE_BYTES
                && heapHasRoom()
                && quotaHasRoom()
                && !member.state().alarms().any(AlarmType.NOSPACE);
        timers.startSingleTimer(new Tick(), ample ? LONG_INTERVAL : INTERVAL);
        var shortage = findShortage(space, dispensable);
        report(shortage);
        if (member.isReplica() || (shortage != null && shortage.stopsReplication())) return;
        var state = member.memory().of(Budget.STATE);
        boolean heapFull = state.usedBytes() > state.limitBytes();
        // A member that is joining does not know the voters yet.
        boolean diskFull = space.spareBytes() < 0
                && !dispensable
                && member.state().membership().isVoter(member.memberId());
        if ((diskFull || heapFull) && mayRaiseAlarm()) {
            if (heapFull) NoSpaceAlarm.logHeapFull(member);
            else log.warn("the disk is nearly full; raising alarm");
            propose(NoSpaceAlarm.of(member, member));
        }
        clearIfRecovered(dispensable || space.missingFor(0) == 0);
    }

    /** No member could clear an alarm that precedes {@link Feature#EXTENSIONS} in the log, so a new cluster first decides its version. */
    private boolean mayRaiseAlarm() {
        var cluster = member.state().members();
        boolean versionDecided = cluster.allows(Feature.EXTENSIONS) || (cluster.version() != null && !starting);
        return versionDecided && !proposing && member.status().hasLeader() && !NoSpaceAlarm.isRaised(member);
    }

    /** A member follows the log for as long as it safely can, because the deletions and compactions in it may end the shortage. */
    private @Nullable SpaceShortage findShortage(DiskSpace space, boolean dispensable) {
        long snapshotBytes = storage.snapshot().missingBytes();
        long missingBytes = Math.max(space.missingFor(0), snapshotBytes);
        boolean full = dispensable
                ? -space.spareBytes() > space.reserveBytes() / OVERDRAFT_DIVISOR && !NoSpaceAlarm.isRaised(member)
                : leftBehind && space.usableBytes() < MIN_BYTES_TO_CATCH_UP;
        if (full)
            return new SpaceShortage(
                    "its disk is full", missingBytes, !member.status().isLeader());
        var heap = member.memory().of(Budget.STATE);
        if (member.isReplica() && heap.usedBytes() - heap.limitBytes() > heap.limitBytes() / OVERDRAFT_DIVISOR)
            return new SpaceShortage("its heap is full", 0, true);
        if (snapshotBytes > 0) return new SpaceShortage("its disk has no room for a snapshot", missingBytes, false);
        // The store has stopped growing, and the other members could not take all reads.
        if (member.isLearner() ? member.state().alarms().any(AlarmType.NOSPACE) : NoSpaceAlarm.isRaised(member))
            return null;
        boolean recovering = member.serviceStatus().shortage() != null;
        // A voter that is needed again keeps reporting its problem until the alarm does that.
        if (lowOnSpace && (dispensable || (recovering && space.spareBytes() < 0)))
            return new SpaceShortage("its disk is nearly full", missingBytes, false);
        if (!member.isReplica()) return null;
        if (recovering ? !heapHasRoom() : heap.usedBytes() > heap.limitBytes())
            return new SpaceShortage("its heap is nearly full", 0, false);
        if (recovering ? !quotaHasRoom() : member.state().exceedsQuota(1))
            return new SpaceShortage("its store has reached the space quota", 0, false);
        return null;
    }

    private void report(@Nullable SpaceShortage shortage) {
        var before = member.serviceStatus().shortage();
        if (shortage == null && before != null) log.info("this member serves clients again");
        if (shortage != null && (before == null || !before.cause().equals(shortage.cause())))
            log.warn("this member serves no clients, because {}", shortage.reason());
        onChecked.accept(shortage);
    }

    private void clearIfRecovered(boolean disksHaveRoom) {
        var alarms = member.state().alarms();
        var clearable = alarms.active(AlarmType.NOSPACE).stream()
                .filter(alarms::isAutomatic)
                .map(AlarmMember::getMemberID)
                .filter(id -> id == member.memberId()
                        || member.state().members().find(id) == null
                        || member.state().members().isReplica(id)
                        || hasStoppedFollowing(id))
                .findFirst();
        ticksWithRoom =
                clearable.isPresent() && disksHaveRoom && heapHasRoom() && quotaHasRoom() ? ticksWithRoom + 1 : 0;
        if (ticksWithRoom < TICKS_BEFORE_CLEARING
                || proposing
                || !member.status().hasLeader()) return;
        ticksWithRoom = 0;
        long memberId = clearable.orElseThrow();
        log.atInfo()
                .addKeyValue("member-id", MemberIds.hex(memberId))
                .log("there is space again; clearing alarm NOSPACE");
        propose(member.alarmCommand(AlarmRequest.AlarmAction.DEACTIVATE, memberId, AlarmType.NOSPACE));
    }

    /** Such a member cannot clear its own alarm, and its full disk may be what has stopped it. */
    private boolean hasStoppedFollowing(long id) {
        return member.status().isLeader()
                && member.connections().nanosSinceHeartbeatResponse(id)
                        > config.requestTimeout().toNanos();
    }

    private boolean heapHasRoom() {
        var state = member.memory().of(Budget.STATE);
        return state.limitBytes() - state.usedBytes() >= state.limitBytes() / SPARE_DIVISOR;
    }

    private boolean quotaHasRoom() {
        long quotaBytes = config.quotaBytes();
        long spareBytes = Math.max(quotaBytes / SPARE_DIVISOR, Math.min(LARGE_REQUEST_BYTES, quotaBytes / 2));
        return quotaBytes <= 0 || quotaBytes - member.state().store().space().sizeBytes() >= spareBytes;
    }

    private void logLowSpace(DiskSpace space) {
        log.atWarn()
                .addKeyValue("path", space.directory())
                .addKeyValue("usable-bytes", space.usableBytes())
                .addKeyValue("reserve-bytes", space.reserveBytes())
                .log("the disk is nearly full");
    }

    private void propose(CommandPayload alarm) {
        proposing = true;
        var self = getContext().getSelf();
        member.propose(alarm, outcome -> self.tell(new Completed()));
    }
}
