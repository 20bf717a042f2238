package io.actd.client;

import java.lang.System.Logger.Level;
import java.util.List;

/**
 * Hears the changes of watched keys: every change once, in the order of revisions, one call after the other. It may block; this
 * does not delay other listeners. Exceptions that it throws are logged.
 */
@FunctionalInterface
public interface WatchListener {
    /** A key was written or deleted. */
    void changed(Change change);

    /** All changes of one or more revisions. Changes of one transaction always come together. */
    default void changed(List<Change> changes) {
        changes.forEach(this::changed);
    }

    /**
     * Changes were missed, and the store no longer keeps them; or the store lost changes because it was restored from a backup.
     * {@code copy} has all watched keys that exist now; later changes follow it. Unless overridden, each key of the copy is
     * reported as a change, and missed deletions are not reported.
     */
    default void refreshed(Result.Got copy) {
        copy.items().forEach(item -> changed(new Change(item, false, null)));
    }

    /** The connection to the store is lost. The watch resumes by itself, and no change will be missing. */
    default void interrupted(String reason) {}

    /** The connection is back. */
    default void resumed() {}

    /** The watch has ended for good, for example because the user may not read these keys. */
    default void failed(StoreException cause) {
        System.getLogger("io.actd.client").log(Level.ERROR, "a watch has ended", cause);
    }
}
