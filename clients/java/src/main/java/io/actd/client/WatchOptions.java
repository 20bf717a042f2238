package io.actd.client;

import static java.util.Objects.requireNonNull;

/**
 * What a watch reports.
 *
 * @param startRevision the first revision whose changes the listener receives; 0 for "from now on"
 * @param previous whether each change also contains the previous key-value
 * @param filter the kinds of changes that the server sends
 */
public record WatchOptions(long startRevision, boolean previous, Filter filter) {
    /** The kinds of changes that a watch receives. */
    public enum Filter {
        /** Puts and deletes. */
        ALL,
        /** Only puts. */
        PUTS,
        /** Only deletes. */
        DELETES
    }

    /** Checks that there is a filter. */
    public WatchOptions {
        requireNonNull(filter, "filter");
    }

    /** All changes from now on. */
    public static WatchOptions fromNow() {
        return from(0);
    }

    /** All changes from that revision on. */
    public static WatchOptions from(long revision) {
        return new WatchOptions(revision, false, Filter.ALL);
    }

    /** Adds the previous key-value to each change. */
    public WatchOptions withPrevious() {
        return new WatchOptions(startRevision, true, filter);
    }

    /** Omits deletes. */
    public WatchOptions onlyPuts() {
        return new WatchOptions(startRevision, previous, Filter.PUTS);
    }

    /** Omits puts. Such a watch calls {@link WatchListener#onDeletesMissed} in place of {@code onResync}. */
    public WatchOptions onlyDeletes() {
        return new WatchOptions(startRevision, previous, Filter.DELETES);
    }
}
