package io.actd.statemachine.operation;

import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.ResponseHeader;

/** The applied state of one store. Any thread may read it; only the effect of a command may change it. */
@ExtensionApi
public interface State {
    /** Returns the key-values and their history. */
    MvccStore store();

    /** Returns the table of a feature. Each table has a static method {@code of} that calls this. */
    <T> T table(Class<T> type);

    /** Returns whether any member has an alarm of this type. */
    boolean hasAlarm(AlarmType type);

    /** Returns the index of the last applied entry. */
    long appliedIndex();

    /** Returns the member's clock, which a command must not read. */
    Clock clock();

    /** Returns a response header with this revision (spec H-1). */
    ResponseHeader header(long revision);

    /** Returns a response header with the current revision. */
    default ResponseHeader header() {
        return header(store().revision());
    }
}
