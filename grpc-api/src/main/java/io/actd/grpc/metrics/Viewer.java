package io.actd.grpc.metrics;

import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.RequestException;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.Right;
import org.jspecify.annotations.Nullable;

/**
 * Who scrapes the metrics. A label may name a client or a key only if the API would tell that name to this caller.
 *
 * @param permissions null for a caller who may know no name
 */
@ExtensionApi
public record Viewer(@Nullable Permissions permissions) {
    /** Sees no name. */
    public static final Viewer ANONYMOUS = new Viewer(null);

    /**
     * Returns the label value in place of a name that must not be shown, for the series at this index from 0. No key
     * has this label, because the label of a key escapes its apostrophes.
     */
    public static String placeholder(int index) {
        return "'hidden-" + (index + 1) + "'";
    }

    /** Returns whether the caller has the right to monitor or the root role, or authentication is disabled. */
    public boolean isMonitor() {
        try {
            return permissions != null && permissions.has(Right.MONITOR);
        } catch (RequestException invalidToken) {
            return false;
        }
    }

    /** Returns whether the caller may read all keys of the range. */
    public boolean mayRead(KeyRange range) {
        try {
            return permissions != null && permissions.mayRead(range);
        } catch (RequestException notLoggedIn) {
            return false;
        }
    }
}
