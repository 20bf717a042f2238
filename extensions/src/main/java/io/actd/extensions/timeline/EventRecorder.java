package io.actd.extensions.timeline;

import com.google.common.base.Ascii;
import io.actd.actors.api.MemberEvent;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.ClusterEvent.Kind;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.peer.PeerProto;
import io.actd.statemachine.StateView;
import io.actd.statemachine.operation.AuthInfo;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Turns the events of a member into sentences for its {@link RecentHistory}. Any user may read these sentences, so they
 * name no client.
 */
final class EventRecorder {
    private static final String REQUESTED = "requested by a client";
    private static final String DAMAGE = "its disk returned wrong data or an error";
    private static final int MAX_NAME_CHARS = 64;

    private final StateView state;
    private final MemoryBudgets memory;
    private final RecentHistory history;
    private final ElectionRecorder elections;
    private volatile boolean caughtUp;
    private volatile boolean leads;

    /** The peers that have shut down gracefully, and have not been heard since. */
    private final Set<Long> stopped = ConcurrentHashMap.newKeySet();

    /**
     * The number of active alarms, which tells whether a command has changed one. Only the applier's events change it.
     */
    private int alarms;

    EventRecorder(MemberEvent.Opened opened) {
        this.memory = opened.memory();
        this.state = opened.state();
        this.history = new RecentHistory(opened.memberId(), state.current().clock());
        this.elections = new ElectionRecorder(state, history);
        this.alarms = activeAlarms();
    }

    RecentHistory history() {
        return history;
    }

    void record(MemberEvent event) {
        switch (event) {
            case MemberEvent.Opened opened -> recordStart(opened.name());
            case MemberEvent.CaughtUp() -> caughtUp = true;
            case MemberEvent.LeaderChanged status -> {
                leads = status.leader() == history.memberId();
                elections.onStatus(status);
            }
            case MemberEvent.LeaderDown() -> elections.onLeaderDown();
            case MemberEvent.ElectionStarted(var term, var isTransfer) -> elections.onCampaign(term, isTransfer);
            case MemberEvent.TransferStarted(var reason) -> elections.onTransfer(reason);
            case MemberEvent.DegradationChanged changed -> recordDegradation(changed.text());
            case MemberEvent.ConfChangeApplied change -> recordConfChange(change);
            case MemberEvent.AlarmApplied applied -> recordAlarm(applied);
            case MemberEvent.Compacted applied -> recordCompaction(applied);
            case MemberEvent.SnapshotSent sent -> recordSent(sent.peer(), sent.delivered(), sent.corrupt());
            case MemberEvent.SnapshotInstalled(var wasCorrupt) -> recordInstall(wasCorrupt);
            case MemberEvent.RecordsRepaired(var count, var peer) ->
                recordRepair("repaired " + records(count) + " from " + name(state, peer), DAMAGE);
            case MemberEvent.RecordsLost(var count) ->
                recordRepair("could not repair " + records(count), "no member had an intact copy");
            case MemberEvent.SnapshotDownloaded() -> recordDownload();
            case MemberEvent.Leaving(var lastMessage) -> recordStop(lastMessage);
            case MemberEvent.PeerLeft(var peer, var lastMessage) -> recordLeft(peer, lastMessage);
            case MemberEvent.PeerConnectionChanged(var peer, var connected) -> recordConnection(peer, connected);
            case MemberEvent.OtherIncarnationSeen(var urls) -> urls.forEach(history.otherIncarnations()::add);
            case MemberEvent.FromExtension(ReadLogRequest backup) ->
                history.backups().onReport(backup.getBackupAgeMillis());
            // The changes of managed membership are replicated, so the history reads them from the state.
            case MemberEvent.FromExtension other -> {}
        }
    }

    private void recordStart(String name) {
        var store = state.appliedIndex() == 0
                ? "an empty store"
                : "its store at revision " + state.store().revision();
        history.addEvent(
                event(Kind.PROCESS, shortened(name) + " started", "actd " + ServerVersion.ACTD + " opened " + store));
    }

    /**
     * Records the graceful stop, and adds it and any handover to the last message to the peers. This member's history
     * ends with its process, so the peers must keep what only this member knows.
     */
    private void recordStop(PeerProto.Leaving.Builder lastMessage) {
        elections.handover().ifPresent(lastMessage::addEvents);
        lastMessage.addEvents(history.addEvent(
                event(Kind.PROCESS, name(state, history.memberId()) + " stopped", "graceful shutdown")));
    }

    private void recordLeft(long peer, PeerProto.Leaving lastMessage) {
        stopped.add(peer);
        lastMessage.getEventsList().forEach(each -> history.addEvent(each.toBuilder()));
    }

    /**
     * Only the leader records this, so that it appears once. A graceful stop and the next start have their own events.
     */
    private void recordConnection(long peer, boolean connected) {
        boolean hasStopped = connected ? stopped.remove(peer) : stopped.contains(peer);
        if (hasStopped || !leads) return;
        var name = name(state, peer);
        var leader = name(state, history.memberId());
        history.addEvent(
                connected
                        ? event(Kind.PROCESS, name + " was reachable again", leader + " heard from it")
                        : event(
                                        Kind.PROCESS,
                                        name + " became unreachable",
                                        "it crashed, hung or was cut off from " + leader)
                                .setFailure(true));
    }

    private void recordDegradation(@Nullable String degradation) {
        var name = name(state, history.memberId());
        history.addEvent(
                degradation == null
                        ? event(
                                Kind.PROCESS,
                                name + " was no longer degraded",
                                "it kept up again, or the others were no better")
                        : event(Kind.PROCESS, name + " became degraded", degradation)
                                .setFailure(true));
    }

    private void recordCompaction(MemberEvent.Applied entry) {
        var summary = "The history before revision " + state.store().compactedRevision() + " was discarded";
        var cause = isInternal(entry.command()) ? "automatic compaction" : REQUESTED;
        add(entry, 0, event(Kind.COMPACTION, summary, cause));
    }

    private void recordAlarm(MemberEvent.Applied entry) {
        int before = alarms;
        alarms = activeAlarms();
        if (alarms == before) return;
        boolean raised = alarms > before;
        var request = entry.command();
        var alarm = request.getAlarm();
        var summary = "Alarm " + alarm.getAlarm() + " was " + (raised ? "raised" : "cleared") + " for "
                + name(state, alarm.getMemberID());
        var event = event(Kind.ALARM, summary, REQUESTED).setFailure(raised);
        if (isInternal(request)) {
            if (alarm.getAlarm() != AlarmType.NOSPACE) {
                event.setCause(raised ? "the hashes of the stores differed" : "the store was replaced");
            } else if (!raised) {
                event.setCause("there was space again");
            } else if (alarm.getMemberID() != history.memberId()) {
                event.setCause("its store, heap or disk was full");
            } else {
                event.setCause(shortage()).setPrecedence(1);
            }
        }
        add(entry, 0, event);
    }

    /**
     * Guesses the cause of this member's NOSPACE alarm. The write that did not fit is unknown, so 90 % of a limit
     * counts as full.
     */
    private String shortage() {
        if (state.maintenance().exceedsQuota(1 + state.store().space().sizeBytes() / 10)) {
            return "its store had reached the space quota";
        }
        var heap = memory.of(MemoryBudgets.Budget.STATE);
        return heap.usedBytes() > heap.limitBytes() * 0.9
                ? "its heap was full"
                : "its disk was nearly full, or a large write did not fit";
    }

    /**
     * Records an event for each member that a conf change has added, changed or removed. Managed membership has its own
     * events, so its conf changes are left out.
     */
    private void recordConfChange(MemberEvent.ConfChangeApplied entry) {
        var before = entry.before();
        var table = state.members();
        if (before.equals(table.all()) || entry.isAutomatic()) {
            return;
        }
        var cause = entry.isReplacement() ? "its disk was lost" : REQUESTED;
        for (var old : before) {
            var now = table.find(old.getID());
            if (now == null) {
                addChange(entry, old, "was removed", cause);
            } else if (old.getIsLearner() && !now.getIsLearner()) {
                addChange(entry, now, "became a voter", "it had caught up, and was promoted");
            } else if (!old.getPeerURLsList().equals(now.getPeerURLsList())) {
                addChange(entry, now, "got other peer URLs", cause);
            }
        }
        for (var now : table.all()) {
            if (before.stream().noneMatch(old -> old.getID() == now.getID())) {
                addChange(entry, now, "was added as a " + (now.getIsLearner() ? "learner" : "voter"), cause);
            }
        }
    }

    private void addChange(MemberEvent.Applied entry, Member changed, String change, String cause) {
        add(entry, changed.getID(), event(Kind.MEMBERSHIP, name(changed) + " " + change, cause));
    }

    /**
     * Adds an event whose ID derives from its entry, and so is the same on all members. An entry from before the start
     * is left out, because this member does not know when it was first applied.
     */
    private void add(MemberEvent.Applied entry, long subject, ClusterEvent.Builder event) {
        if (caughtUp || elections.hasWon(entry.term())) {
            history.addEvent(event.setId(entry.index() + "-" + Long.toHexString(subject)));
        }
    }

    private void recordSent(long peer, boolean delivered, boolean corrupt) {
        var summary = name(state, history.memberId()) + (delivered ? " sent" : " failed to send") + " a snapshot to "
                + name(state, peer);
        history.addEvent(
                event(Kind.SNAPSHOT, summary, snapshotCause(peer, corrupt)).setFailure(corrupt || !delivered));
    }

    private void recordInstall(boolean wasCorrupt) {
        alarms = activeAlarms();
        var summary = name(state, history.memberId()) + " installed a snapshot of revision "
                + state.store().revision();
        history.addEvent(event(Kind.SNAPSHOT, summary, snapshotCause(history.memberId(), wasCorrupt))
                .setFailure(wasCorrupt));
        if (wasCorrupt) recordRepair("replaced its store", "the store was corrupt");
    }

    private void recordRepair(String outcome, String cause) {
        history.addEvent(event(Kind.REPAIR, name(state, history.memberId()) + " " + outcome, cause)
                .setFailure(true));
    }

    private static String records(int count) {
        return count + (count == 1 ? " damaged record" : " damaged records");
    }

    private String snapshotCause(long receiver, boolean corrupt) {
        return name(state, receiver) + (corrupt ? " had a corrupt store" : " was too far behind the leader's log");
    }

    private void recordDownload() {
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

    static String name(StateView applied, long id) {
        var found = applied.members().find(id);
        return found == null ? Long.toHexString(id) : name(found);
    }

    private static String name(Member named) {
        return named.getName().isEmpty() ? Long.toHexString(named.getID()) : shortened(named.getName());
    }

    private static String shortened(String name) {
        return Ascii.truncate(name, MAX_NAME_CHARS, "...");
    }
}
