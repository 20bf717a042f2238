/**
 * Applies a write that has the header {@code actd-request-id} only once, and gives each retry the first result. Start
 * at {@link io.actd.extensions.requestid.RequestIdExtension}.
 *
 * <p>{@code RequestDeduplicator} decorates the commands, and {@code RequestTable} keeps their results.
 */
@NullMarked
@UsesInternals({Encoding.class, Invariant.class, ReadRevision.class})
package io.actd.extensions.requestid;

import io.actd.persistence.mvcc.read.Encoding;
import io.actd.raft.invariant.Invariant;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
