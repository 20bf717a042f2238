package io.actd.persistence.state;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The active alarms and the commands that they block (spec MT-1 to MT-8). The key of an alarm's record is the encoded
 * alarm (spec FM-70). Modified by the writer thread, readable from any thread.
 */
final class AlarmTable implements AlarmView {
    private static final byte[] NO_VALUE = {};
    private static final Comparator<AlarmMember> ORDER = Comparator.comparing(
                    AlarmMember::getMemberID, Long::compareUnsigned)
            .thenComparing(AlarmMember::getAlarmValue);

    private final BufferedBackend backend;
    /** Sorted, replaced as a whole. */
    private volatile List<AlarmMember> active = List.of();

    private AlarmTable(BufferedBackend backend) {
        this.backend = backend;
    }

    static AlarmTable load(BufferedBackend backend) {
        var table = new AlarmTable(backend);
        var records = new ArrayList<AlarmMember>();
        RecordCodec.forEach(
                backend,
                Bucket.ALARM,
                (key, value) -> records.add(RecordCodec.parse(AlarmMember.parser(), key, Bucket.ALARM)));
        table.replace(records);
        return table;
    }

    @Override
    public List<AlarmMember> active(AlarmType type) {
        return type == AlarmType.UNRECOGNIZED ? List.of() : ofType(type.getNumber());
    }

    @Override
    public boolean any(AlarmType type) {
        return !active.isEmpty() && !active(type).isEmpty();
    }

    long heapBytes() {
        return HeapCost.ALARM_BYTES * active.size();
    }

    /**
     * Returns the error for a command that an active alarm blocks, or null. It depends only on applied state, so all
     * members agree.
     */
    @Nullable
    EtcdError check(InternalRaftRequest request) {
        if (active.isEmpty()) return null;
        if (any(AlarmType.CORRUPT) && forbiddenWhenCorrupt(request)) return EtcdError.CORRUPT; // spec MT-8
        return isBlockedByNoSpace(request) ? EtcdError.NO_SPACE : null;
    }

    /** Spec MT-7. The CORRUPT alarm takes precedence. */
    boolean isBlockedByNoSpace(InternalRaftRequest request) {
        return any(AlarmType.NOSPACE) && !any(AlarmType.CORRUPT) && SpaceCost.of(request) > 0;
    }

    CommandResult execute(AlarmRequest request, ResponseHeaders headers, MvccStore store) {
        var alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarmValue(request.getAlarmValue())
                .build();
        List<AlarmMember> result;
        switch (request.getAction()) {
            case GET -> result = ofType(request.getAlarmValue()); // spec MT-2
            case ACTIVATE -> result = activate(alarm);
            case DEACTIVATE -> result = deactivate(alarm);
            default -> {
                return CommandResult.failure(EtcdError.INVALID_ALARM_ACTION); // spec MT-4
            }
        }
        return CommandResult.success(AlarmResponse.newBuilder()
                .setHeader(headers.at(store.revision()))
                .addAllAlarms(result)
                .build());
    }

    /** Spec MT-3. */
    private List<AlarmMember> activate(AlarmMember alarm) {
        if (alarm.getAlarm() == AlarmType.NONE) return List.of();
        if (!active.contains(alarm)) {
            backend.put(Bucket.ALARM, alarm.toByteArray(), NO_VALUE);
            var more = new ArrayList<>(active);
            more.add(alarm);
            replace(more);
        }
        return List.of(alarm);
    }

    /** Spec MT-4. */
    private List<AlarmMember> deactivate(AlarmMember alarm) {
        var fewer = new ArrayList<>(active);
        if (!fewer.remove(alarm)) return List.of();
        backend.delete(Bucket.ALARM, alarm.toByteArray());
        replace(fewer);
        return List.of(alarm);
    }

    private List<AlarmMember> ofType(int type) {
        var all = active;
        if (type == AlarmType.NONE_VALUE) return all;
        var some = new ArrayList<AlarmMember>();
        for (AlarmMember alarm : all) {
            if (alarm.getAlarmValue() == type) some.add(alarm);
        }
        return some;
    }

    private void replace(List<AlarmMember> alarms) {
        alarms.sort(ORDER);
        active = List.copyOf(alarms);
    }

    private static boolean forbiddenWhenCorrupt(InternalRaftRequest request) {
        return request.hasPut()
                || request.hasDeleteRange()
                || (request.hasTxn() && !RequestChecks.isReadOnly(request.getTxn()))
                || request.hasCompaction()
                || request.hasLeaseGrant()
                || request.hasLeaseRevoke();
    }
}
