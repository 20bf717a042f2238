package io.actd.extensions.standby;

import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.MaintenanceGrpc;
import java.util.List;

/**
 * The alarm CORRUPT on the source, with which it refuses all writes of keys and leases and expires no lease. Blocking.
 *
 * <p>In place of a member ID, the alarm has the ID of the standby's cluster incarnation in its upper bits, and the
 * epoch of the takeover in its lower ones. A delayed request of an aborted takeover thus cannot lift the fence of a
 * later one.
 */
record Fence(LocalMember member, SourceClient source) {
    private static final long EPOCH_MASK = (1 << 20) - 1;

    /** Raises the fence. Of two standbys that do so at once, at least one fails. */
    void raise(long epoch) {
        call(AlarmRequest.AlarmAction.ACTIVATE, alarm(epoch));
        requireNoOtherAlarm();
    }

    boolean isRaised(long epoch) {
        return alarms().contains(alarm(epoch));
    }

    /** Lifts this standby's fences of earlier epochs. */
    void liftBefore(long epoch) {
        for (var alarm : alarms()) {
            if (isOwn(alarm) && (alarm.getMemberID() & EPOCH_MASK) < epoch) {
                call(AlarmRequest.AlarmAction.DEACTIVATE, alarm);
            }
        }
    }

    /** etcd 3.4 and 3.5 obey only the last change of their alarms, so the end of another one would lift the fence. */
    void requireNoOtherAlarm() {
        for (var alarm : alarms()) {
            StandbyException.throwIf(
                    !isOwn(alarm),
                    "the source has the alarm %s of member %x, so it cannot be fenced safely, or another standby has fenced it"
                            .formatted(alarm.getAlarm(), alarm.getMemberID()));
        }
    }

    private boolean isOwn(AlarmMember alarm) {
        return alarm.equals(alarm(alarm.getMemberID()));
    }

    private AlarmMember alarm(long epoch) {
        long id = (member.api.disk().incarnation().id() & ~EPOCH_MASK) | (epoch & EPOCH_MASK);
        return AlarmMember.newBuilder()
                .setAlarm(AlarmType.CORRUPT)
                .setMemberID(id)
                .build();
    }

    private List<AlarmMember> alarms() {
        return call(AlarmRequest.AlarmAction.GET, AlarmMember.getDefaultInstance());
    }

    private List<AlarmMember> call(AlarmRequest.AlarmAction action, AlarmMember alarm) {
        var request = AlarmRequest.newBuilder()
                .setAction(action)
                .setAlarm(alarm.getAlarm())
                .setMemberID(alarm.getMemberID())
                .build();
        return source.onAnyMember(() -> {
            // A wrong URL must not fence an unrelated cluster.
            if (action == AlarmRequest.AlarmAction.ACTIVATE) source.header(member);
            return source.client()
                    .call(MaintenanceGrpc.getAlarmMethod(), request)
                    .getAlarmsList();
        });
    }
}
