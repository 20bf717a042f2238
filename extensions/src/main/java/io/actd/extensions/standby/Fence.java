package io.actd.extensions.standby;

import io.actd.extensions.standby.source.Sender;
import io.actd.protocol.FenceIds;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.MaintenanceGrpc;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The alarm CORRUPT on the source, with which it refuses all writes of keys and leases and expires no lease.
 *
 * <p>In place of a member ID, the alarm has the standby's fence ID in its upper bits, and the epoch of the takeover in
 * its lower ones. A delayed request of an aborted takeover thus cannot lift the fence of a later one.
 */
record Fence(Attempt attempt) {
    private static final Logger log = LoggerFactory.getLogger(Fence.class);
    private static final long EPOCH_MASK = (1 << 20) - 1;

    private static final String NAME_PREFIX = "actd-standby-";

    /** Returns the ID that tells the fences of this standby from those of others. The first takeover records it. */
    static long idOf(LocalMember member) {
        long recorded = member.state().getFenceId();
        if (recorded != 0) return recorded;
        return FenceIds.of(member.api.disk().incarnation().id());
    }

    /** Returns the {@link Sender#standby} of the standby that has this fence ID, or has raised this alarm. */
    static String standbyName(long id) {
        return NAME_PREFIX + Long.toHexString(id & ~EPOCH_MASK);
    }

    static boolean isStandbyName(@Nullable String name) {
        return name != null && name.startsWith(NAME_PREFIX);
    }

    /** Raises the fence. Of two standbys that do so at once, at least one fails. */
    CompletionStage<Void> raise(long epoch) {
        // A wrong URL must not fence an unrelated cluster.
        return attempt.source
                .onAnyMember(to ->
                        to.header(attempt.member).thenCompose(header -> call(to, AlarmAction.ACTIVATE, alarm(epoch))))
                .thenCompose(raised -> requireNoOtherAlarm());
    }

    CompletionStage<Boolean> isRaised(long epoch) {
        return alarms().thenApply(alarms -> alarms.contains(alarm(epoch)));
    }

    /** Lifts this standby's fences of earlier epochs. */
    CompletionStage<Void> liftBefore(long epoch) {
        return alarms().thenCompose(alarms -> attempt.forEach(alarms, alarm -> {
            if (!isOwn(alarm) || (alarm.getMemberID() & EPOCH_MASK) >= epoch) return Stages.done();
            log.warn("lifting the fence of an aborted takeover, so that the source accepts writes again");
            return attempt.source.onAnyMember(to -> call(to, AlarmAction.DEACTIVATE, alarm));
        }));
    }

    /** etcd 3.4 and 3.5 obey only the last change of their alarms, so the end of another one would lift the fence. */
    CompletionStage<Void> requireNoOtherAlarm() {
        return alarms().thenAccept(alarms -> {
            for (var alarm : alarms) {
                StandbyException.throwIf(
                        !isOwn(alarm),
                        "the source has the alarm %s of member %x, so it cannot be fenced safely, or another standby has fenced it"
                                .formatted(alarm.getAlarm(), alarm.getMemberID()));
            }
        });
    }

    private boolean isOwn(AlarmMember alarm) {
        return alarm.equals(alarm(alarm.getMemberID()));
    }

    private AlarmMember alarm(long epoch) {
        return AlarmMember.newBuilder()
                .setAlarm(AlarmType.CORRUPT)
                .setMemberID((idOf(attempt.member) & ~EPOCH_MASK) | (epoch & EPOCH_MASK))
                .build();
    }

    private CompletionStage<List<AlarmMember>> alarms() {
        return attempt.source.onAnyMember(from -> call(from, AlarmAction.GET, AlarmMember.getDefaultInstance()));
    }

    private static CompletionStage<List<AlarmMember>> call(SourceMember to, AlarmAction action, AlarmMember alarm) {
        var request = AlarmRequest.newBuilder()
                .setAction(action)
                .setAlarm(alarm.getAlarm())
                .setMemberID(alarm.getMemberID());
        return to.call(MaintenanceGrpc.getAlarmMethod(), request.build()).thenApply(AlarmResponse::getAlarmsList);
    }
}
