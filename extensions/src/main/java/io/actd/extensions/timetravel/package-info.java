/**
 * Reads keys as of a time, lists their changes, and undoes them. Start at
 * {@link io.actd.extensions.timetravel.TimeTravelExtension}.
 *
 * <p>Everything here works on the revisions that the store keeps anyway until a compaction. The only additional
 * replicated state is {@code RevisionTimes}, which maps times to revisions.
 */
@NullMarked
package io.actd.extensions.timetravel;

import org.jspecify.annotations.NullMarked;
