package io.actd.actors.history;

import com.google.common.base.Ascii;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.ClusterEvent.Kind;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.raft.Entry;
import io.actd.statemachine.ApplyResult;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.statemachine.operation.AuthInfo;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Describes what happens to a member, for its {@link RecentHistory}. Any user may read the events, so they name no client. Thread-safe,
 * except that only the applier may report entries and installed snapshots. Those methods throw no exception.
 */
public final class EventRecorder {
    private static final Logger log = LoggerFactory.getLogger(EventRecorder.class);
    private static final String REQUESTED = "requested by a client";
    private static final int MAX_NAME_CHARS = 64;

    private final StateMachine state;
    private final MemoryBudgets memory;
    private final RecentHistory history;
    private final ElectionRecorder elections;
    private volatile boolean caughtUp;

    /** The number of active alarms, which tells whether a command has changed one. */
    private int alarms;

    /** Creates a recorder for the member that owns this state. */
    public EventRecorder(StateMachine state, MemoryBudgets memory, RecentHistory history) {
        this.memory = memory;
        this.state = state;
        this.history = history;
        this.elections = new ElectionRecorder(state, history);
    }

    /** Returns where the events are kept. */
    public RecentHistory history() {
        return history;
    }

    /** Returns the recorder of elections. */
    public ElectionRecorder elections() {
        return elections;
    }

    /** Call it when the store is open, before anything is applied. */
    public void onStarted(String name) {
        alarms = activeAlarms();
        var store = state.appliedIndex() == 0
                ? "an empty store"
                : "its store at revision " + state.store().revision();
        history.addEvent(
                event(Kind.PROCESS, shortened(name) + " started", "actd " + ServerVersion.ACTD + " opened " + store));
    }

    /** Call it when the member has applied the entries from before its start, whose times it does not know. */
    public void onCaughtUp() {
        caughtUp = true;
    }

    /** Returns whether {@link #onCaughtUp} was called. */
    public boolean isCaughtUp() {
        return caughtUp;
    }

    /** Returns the events that the peers must keep, because this member is about to exit. */
    public List<ClusterEvent> onLeaving() {
        var stopped = history.addEvent(
                event(Kind.PROCESS, name(state, history.memberId()) + " stopped", "graceful shutdown"));
        return Stream.concat(elections.handover().stream(), Stream.of(stopped)).toList();
    }

    /** Keeps the result of a peer's {@link #onLeaving}. */
    public void onPeerLeaving(List<ClusterEvent> events) {
        for (var event : events) history.addEvent(event.toBuilder());
    }

    /** Records an applied command if it has compacted the store or changed an alarm. */
    public void onCommand(Entry entry, ApplyResult result) {
        if (result.compacted()) logFailure(() -> recordCompaction(entry));
        else if (result.op().equals("Alarm")) logFailure(() -> recordAlarm(entry));
    }

    /** An exception would stop the applier of every member, and again after each restart. */
    private static void logFailure(Runnable recording) {
        try {
            recording.run();
        } catch (RuntimeException e) {
            log.warn("failed to record an event for the timeline", e);
        }
    }

    private void recordCompaction(Entry entry) {
        var summary = "The history before revision " + state.store().compactedRevision() + " was discarded";
        var cause = isInternal(CommandPayload.decode(entry.payload())) ? "automatic compaction" : REQUESTED;
        add(entry, 0, event(Kind.COMPACTION, summary, cause));
    }

    private void recordAlarm(Entry entry) {
        int before = alarms;
        alarms = activeAlarms();
        if (alarms == before) return;
        boolean raised = alarms > before;
        var request = CommandPayload.decode(entry.payload());
        var alarm = request.getAlarm();
        var summary = "Alarm " + alarm.getAlarm() + " was " + (raised ? "raised" : "cleared") + " for "
                + name(state, alarm.getMemberID());
        var event = event(Kind.ALARM, summary, REQUESTED).setFailure(raised);
        if (isInternal(request)) {
            if (alarm.getAlarm() != AlarmType.NOSPACE)
                event.setCause(raised ? "the hashes of the stores differed" : "the store was replaced");
            else if (!raised) event.setCause("there was space again");
            else if (alarm.getMemberID() != history.memberId()) event.setCause("its store, heap or disk was full");
            else event.setCause(shortage()).setPrecedence(1);
        }
        add(entry, 0, event);
    }

    /** The write that did not fit is not counted, so a limit is taken as reached a little early. */
    private String shortage() {
        if (state.exceedsQuota(1 + state.store().sizeBytes() / 10)) return "its store had reached the space quota";
        var heap = memory.of(MemoryBudgets.Budget.STATE);
        return heap.usedBytes() > heap.limitBytes() * 0.9
                ? "its heap was full"
                : "its disk was nearly full, or a large write did not fit";
    }

    /** Records an applied conf change, unless managed membership has its own event for it. */
    public void onConfChange(Entry entry, List<Member> before) {
        logFailure(() -> recordConfChange(entry, before));
    }

    private void recordConfChange(Entry entry, List<Member> before) {
        var table = state.members();
        if (before.equals(table.all())
                || ConfChanges.isAutomatic(entry.payload().bytes())) return;
        var cause = ConfChanges.isReplacement(entry.payload().bytes()) ? "its disk was lost" : REQUESTED;
        for (var old : before) {
            var now = table.find(old.getID());
            if (now == null) addChange(entry, old, "was removed", cause);
            else if (old.getIsLearner() && !now.getIsLearner())
                addChange(entry, now, "became a voter", "it had caught up, and was promoted");
            else if (!old.getPeerURLsList().equals(now.getPeerURLsList()))
                addChange(entry, now, "got other peer URLs", cause);
        }
        for (var now : table.all()) {
            if (before.stream().noneMatch(old -> old.getID() == now.getID()))
                addChange(entry, now, "was added as a " + (now.getIsLearner() ? "learner" : "voter"), cause);
        }
    }

    private void addChange(Entry entry, Member changed, String change, String cause) {
        add(entry, changed.getID(), event(Kind.MEMBERSHIP, name(changed) + " " + change, cause));
    }

    private void add(Entry entry, long subject, ClusterEvent.Builder event) {
        if (caughtUp || elections.hasWon(entry.term()))
            history.addEvent(event.setId(entry.index() + "-" + Long.toHexString(subject)));
    }

    /** Records the end of a transfer to a peer, which has asked for it if its store is corrupt. */
    public void onSnapshotSent(long peer, boolean delivered, boolean corrupt) {
        var summary = name(state, history.memberId()) + (delivered ? " sent" : " failed to send") + " a snapshot to "
                + name(state, peer);
        history.addEvent(
                event(Kind.SNAPSHOT, summary, snapshotCause(peer, corrupt)).setFailure(corrupt || !delivered));
    }

    /** Records that the leader's snapshot has replaced the store. */
    public void onSnapshotInstalled(boolean wasCorrupt) {
        logFailure(() -> recordInstall(wasCorrupt));
    }

    private void recordInstall(boolean wasCorrupt) {
        alarms = activeAlarms();
        var summary = name(state, history.memberId()) + " installed a snapshot of revision "
                + state.store().revision();
        history.addEvent(event(Kind.SNAPSHOT, summary, snapshotCause(history.memberId(), wasCorrupt))
                .setFailure(wasCorrupt));
    }

    private String snapshotCause(long receiver, boolean corrupt) {
        return name(state, receiver) + (corrupt ? " had a corrupt store" : " was too far behind the leader's log");
    }

    /** Records that the last part of a snapshot is on its way to a client. */
    public void onSnapshotDownloaded() {
        history.backups().onDownload();
        history.addEvent(
                event(Kind.SNAPSHOT, "A snapshot was downloaded from " + name(state, history.memberId()), REQUESTED));
    }

    static ClusterEvent describe(MembershipEvent change) {
        var name = shortened(change.getName());
        var summary =
                switch (change.getAction()) {
                    case CONFIGURE, UNRECOGNIZED -> "Managed membership was configured";
                    case JOIN -> name + " joined";
                    case PROMOTE -> name + " became a voter";
                    case DEMOTE -> name + " became a replica";
                    case REMOVE -> name + " was removed";
                    case DRAIN -> name + " began to drain";
                    case CANCEL_DRAIN -> name + " stopped draining";
                    case TRANSFER_LEADERSHIP -> name + " was chosen to lead";
                };
        return event(Kind.MEMBERSHIP, summary, change.getReason())
                .setId("managed-" + change.getVersion())
                .setUnixMillis(change.getUnixMillis())
                .setFailure(change.getCause() == MembershipEvent.Cause.SILENT
                        || change.getCause() == MembershipEvent.Cause.LOST_DISK)
                .build();
    }

    private int activeAlarms() {
        return state.alarms().active(AlarmType.NONE).size();
    }

    private static boolean isInternal(InternalRaftRequest request) {
        return request.getHeader().getAuthRevision() == AuthInfo.MEMBER.authRevision();
    }

    static ClusterEvent.Builder event(Kind kind, String summary, String cause) {
        return ClusterEvent.newBuilder().setKind(kind).setSummary(summary).setCause(cause);
    }

    static String name(StateMachine applied, long id) {
        var found = applied.members().find(id);
        return found == null ? MemberIds.hex(id) : name(found);
    }

    private static String name(Member named) {
        return named.getName().isEmpty() ? MemberIds.hex(named.getID()) : shortened(named.getName());
    }

    private static String shortened(String name) {
        return Ascii.truncate(name, MAX_NAME_CHARS, "...");
    }
}
