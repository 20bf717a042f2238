/**
 * Applies a write that has the header {@code actd-request-id} only once, and gives each retry the first result. Start
 * at {@link io.actd.extensions.requestid.RequestIdExtension}.
 *
 * <p>{@code RequestDeduplicator} decorates the commands, and {@code RequestTable} keeps their results.
 */
@NullMarked
package io.actd.extensions.requestid;

import org.jspecify.annotations.NullMarked;
