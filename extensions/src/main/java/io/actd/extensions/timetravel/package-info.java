/**
 * Reads keys as of a time, lists their changes, and undoes them. Start at
 * {@link io.actd.extensions.timetravel.TimeTravelExtension}.
 *
 * <p>Everything here works on the revisions that the store keeps anyway until a compaction. The only additional
 * replicated state is {@code RevisionTimes}, which maps times to revisions.
 */
@NullMarked
@UsesInternals({AlarmTable.class, DelegatingOperation.class, ReadRevision.class})
package io.actd.extensions.timetravel;

import io.actd.statemachine.alarm.AlarmTable;
import io.actd.statemachine.operation.DelegatingOperation;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
