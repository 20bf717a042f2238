package io.actd.persistence.state;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The active alarms and the commands that they block (spec MT-1 to MT-8). The key of an alarm's record is the encoded
 * alarm (spec FM-70); its value marks an {@link #isAutomatic automatic} alarm.
 * Modified by the writer thread, readable from any thread.
 */
final class AlarmTable implements AlarmView {
    private static final byte[] NO_VALUE = {};
    private static final byte[] AUTOMATIC = {1};
    private static final Comparator<AlarmMember> ORDER = Comparator.comparing(
                    AlarmMember::getMemberID, Long::compareUnsigned)
            .thenComparing(AlarmMember::getAlarmValue);

    private final BufferedBackend backend;
    private final MembershipView cluster;
    private final Set<AlarmMember> automatic = ConcurrentHashMap.newKeySet();
    /** Sorted, replaced as a whole. */
    private volatile List<AlarmMember> active = List.of();

    private AlarmTable(BufferedBackend backend, MembershipView cluster) {
        this.cluster = cluster;
        this.backend = backend;
    }

    static AlarmTable load(BufferedBackend backend, MembershipView cluster) {
        var table = new AlarmTable(backend, cluster);
        var records = new ArrayList<AlarmMember>();
        RecordCodec.forEach(backend, Bucket.ALARM, (key, value) -> {
            var alarm = RecordCodec.parse(AlarmMember.parser(), key, Bucket.ALARM);
            records.add(alarm);
            if (Arrays.equals(value, AUTOMATIC)) table.automatic.add(alarm);
        });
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

    @Override
    public boolean isAutomatic(AlarmMember alarm) {
        return automatic.contains(alarm);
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

    CommandResult execute(InternalRaftRequest command, ResponseHeaders headers, MvccStore store) {
        var request = command.getAlarm();
        var caller = new AuthInfo(
                command.getHeader().getUsername(), command.getHeader().getAuthRevision());
        boolean byMember = request.getAlarm() == AlarmType.NOSPACE
                && caller.equals(AuthInfo.MEMBER)
                && cluster.allows(Feature.EXTENSIONS);
        var alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarmValue(request.getAlarmValue())
                .build();
        List<AlarmMember> result;
        switch (request.getAction()) {
            case GET -> result = ofType(request.getAlarmValue()); // spec MT-2
            case ACTIVATE -> result = activate(alarm, byMember);
            case DEACTIVATE -> result = byMember && !isAutomatic(alarm) ? List.of() : deactivate(alarm);
            default -> {
                return CommandResult.failure(EtcdError.INVALID_ALARM_ACTION); // spec MT-4
            }
        }
        return CommandResult.success(AlarmResponse.newBuilder()
                .setHeader(headers.at(store.revision()))
                .addAllAlarms(result)
                .build());
    }

    /** Spec MT-3. An alarm that a client activates is no longer automatic. */
    private List<AlarmMember> activate(AlarmMember alarm, boolean byMember) {
        if (alarm.getAlarm() == AlarmType.NONE) return List.of();
        if (!active.contains(alarm)) {
            backend.put(Bucket.ALARM, alarm.toByteArray(), byMember ? AUTOMATIC : NO_VALUE);
            if (byMember) automatic.add(alarm);
            var more = new ArrayList<>(active);
            more.add(alarm);
            replace(more);
        } else if (!byMember && automatic.remove(alarm)) {
            backend.put(Bucket.ALARM, alarm.toByteArray(), NO_VALUE);
        }
        return List.of(alarm);
    }

    /** Spec MT-4. */
    private List<AlarmMember> deactivate(AlarmMember alarm) {
        var fewer = new ArrayList<>(active);
        if (!fewer.remove(alarm)) return List.of();
        backend.delete(Bucket.ALARM, alarm.toByteArray());
        automatic.remove(alarm);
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
                || request.hasUndo()
                || request.hasCompaction()
                || request.hasLeaseGrant()
                || request.hasLeaseRevoke();
    }
}
