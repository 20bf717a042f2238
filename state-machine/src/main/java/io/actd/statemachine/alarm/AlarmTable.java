package io.actd.statemachine.alarm;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmType;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.State;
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
public final class AlarmTable {
    /** The heap of an alarm with its metrics and its line in each Status response. */
    static final long ALARM_BYTES = 4096;

    private static final byte[] NO_VALUE = {};
    private static final byte[] AUTOMATIC = {1};
    private static final Comparator<AlarmMember> ORDER = Comparator.comparing(
                    AlarmMember::getMemberID, Long::compareUnsigned)
            .thenComparing(AlarmMember::getAlarmValue);

    private final BufferedBackend backend;

    private final Set<AlarmMember> automatic = ConcurrentHashMap.newKeySet();
    /** Sorted, replaced as a whole. */
    private volatile List<AlarmMember> active = List.of();

    private AlarmTable(BufferedBackend backend) {

        this.backend = backend;
    }

    public static AlarmTable load(BufferedBackend backend) {
        var table = new AlarmTable(backend);
        var records = new ArrayList<AlarmMember>();
        backend.forEach(Bucket.ALARM, (key, value) -> {
            var alarm = RecordCodec.parse(AlarmMember.parser(), key, Bucket.ALARM);
            records.add(alarm);
            if (Arrays.equals(value, AUTOMATIC)) table.automatic.add(alarm);
        });
        table.replace(records);
        return table;
    }

    /** Returns the active alarms of a type, or all of them for {@link AlarmType#NONE}. */
    public List<AlarmMember> active(AlarmType type) {
        if (type == AlarmType.NONE) return active;
        return active.stream()
                .filter(alarm -> type != AlarmType.UNRECOGNIZED && alarm.getAlarm() == type)
                .toList();
    }

    /** Returns whether {@link #active} would return any alarm. */
    public boolean any(AlarmType type) {
        return !active.isEmpty() && !active(type).isEmpty();
    }

    /**
     * Returns whether this is an active NOSPACE alarm that a member raised, and may therefore clear. That is false for
     * the alarms of clients, and for those from etcd's data.
     */
    public boolean isAutomatic(AlarmMember alarm) {
        return automatic.contains(alarm);
    }

    public long heapBytes() {
        return ALARM_BYTES * active.size();
    }

    /** Spec MT-3. An alarm that a client activates is no longer automatic. */
    List<AlarmMember> activate(AlarmMember alarm, boolean byMember) {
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
    List<AlarmMember> deactivate(AlarmMember alarm) {
        var fewer = new ArrayList<>(active);
        if (!fewer.remove(alarm)) return List.of();
        backend.delete(Bucket.ALARM, alarm.toByteArray());
        automatic.remove(alarm);
        replace(fewer);
        return List.of(alarm);
    }

    private void replace(List<AlarmMember> alarms) {
        alarms.sort(ORDER);
        active = List.copyOf(alarms);
    }

    public static AlarmTable of(State state) {
        return state.table(AlarmTable.class);
    }

    /** Returns the error for a request that an active alarm blocks, or null. CORRUPT takes precedence (spec MT-7, MT-8). */
    public @Nullable EtcdError check(Operation.BlockedBy blockedBy) {
        if (blockedBy != Operation.BlockedBy.NONE && any(AlarmType.CORRUPT)) return EtcdError.CORRUPT;
        return blockedBy == Operation.BlockedBy.ANY_ALARM && any(AlarmType.NOSPACE) ? EtcdError.NO_SPACE : null;
    }
}
