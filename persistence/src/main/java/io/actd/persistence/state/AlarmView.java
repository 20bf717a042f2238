package io.actd.persistence.state;

import io.actd.protocol.api.AlarmMember;
import io.actd.protocol.api.AlarmType;
import java.util.List;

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
}
