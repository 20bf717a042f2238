package io.actd.statemachine.alarm;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmType;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.State;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The active alarms and the commands that they block (spec MT-1 to MT-8). The key of an alarm's record is the encoded
 * alarm (spec FM-70); its value marks an {@link #isAutomatic automatic} alarm. Modified by the writer thread, readable
 * from any thread.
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

    /** Whether each active alarm is automatic. */
    private final Map<AlarmMember, Boolean> active = new ConcurrentSkipListMap<>(ORDER);

    /** Loads the table. */
    public AlarmTable(BufferedBackend backend) {
        this.backend = backend;
        backend.forEach(Bucket.ALARM, (key, value) -> {
            var alarm = RecordCodec.parse(AlarmMember.parser(), key, Bucket.ALARM);
            active.put(alarm, Arrays.equals(value, AUTOMATIC));
        });
    }

    /** Returns the active alarms of a type, or all of them for {@link AlarmType#NONE}. */
    public List<AlarmMember> active(AlarmType type) {
        if (type == AlarmType.NONE) return List.copyOf(active.keySet());
        return active.keySet().stream()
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
        return active.getOrDefault(alarm, false);
    }

    /** Estimates the heap that the alarms take, in bytes. */
    public long heapBytes() {
        return ALARM_BYTES * active.size();
    }

    /** Spec MT-3. An alarm that a client activates is no longer automatic. */
    List<AlarmMember> activate(AlarmMember alarm, boolean byMember) {
        if (alarm.getAlarm() == AlarmType.NONE) return List.of();
        if (!active.containsKey(alarm) || (!byMember && isAutomatic(alarm))) {
            backend.put(Bucket.ALARM, alarm.toByteArray(), byMember ? AUTOMATIC : NO_VALUE);
            active.put(alarm, byMember);
        }
        return List.of(alarm);
    }

    /** Spec MT-4. */
    List<AlarmMember> deactivate(AlarmMember alarm) {
        if (active.remove(alarm) == null) return List.of();
        backend.delete(Bucket.ALARM, alarm.toByteArray());
        return List.of(alarm);
    }

    /** Returns the table of a state. */
    public static AlarmTable of(State state) {
        return state.table(AlarmTable.class);
    }

    /**
     * Returns the error for a request that an active alarm blocks, or null. CORRUPT takes precedence (spec MT-7, MT-8).
     */
    public @Nullable EtcdError check(Operation.BlockedBy blockedBy) {
        if (blockedBy != Operation.BlockedBy.NONE && any(AlarmType.CORRUPT)) return EtcdError.CORRUPT;
        return blockedBy == Operation.BlockedBy.ANY_ALARM && any(AlarmType.NOSPACE) ? EtcdError.NO_SPACE : null;
    }
}
