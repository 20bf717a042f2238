package io.actd.client;

import java.util.List;

/**
 * What an undo has changed, or would change.
 *
 * @param revision the store's revision after the undo, or at the time of the preview
 * @param created the number of deleted keys that are put again
 * @param updated the number of keys that get their old value or lease back
 * @param deleted the number of keys that did not exist at the restored revision
 * @param skipped the number of keys that are left as they are, because the lease that they had is gone
 * @param changes only in a preview: up to 1 000 changes and about 1 MiB, with the deletes first. Each has the old
 *     key-value, and the current one as {@link Change#previous}.
 */
public record UndoResult(long revision, long created, long updated, long deleted, long skipped, List<Change> changes) {}
