package io.actd.persistence.state.alarm;

import io.actd.persistence.operation.Operation;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The applied alarms (spec MT-1). Readable from any thread. */
public interface AlarmView {
    /** Returns the active alarms of a type, or all of them for {@link AlarmType#NONE}. */
    List<AlarmMember> active(AlarmType type);

    /** Returns whether {@link #active} would return any alarm. */
    boolean any(AlarmType type);

    /**
     * Returns whether this is an active NOSPACE alarm that a member raised, and may therefore clear. That is false for
     * the alarms of clients, and for those from etcd's data.
     */
    boolean isAutomatic(AlarmMember alarm);

    /** Returns the error for a request that an active alarm blocks, or null. CORRUPT takes precedence (spec MT-7, MT-8). */
    default @Nullable EtcdError check(Operation.BlockedBy blockedBy) {
        if (blockedBy != Operation.BlockedBy.NONE && any(AlarmType.CORRUPT)) return EtcdError.CORRUPT;
        return blockedBy == Operation.BlockedBy.ANY_ALARM && any(AlarmType.NOSPACE) ? EtcdError.NO_SPACE : null;
    }
}
