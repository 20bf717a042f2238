/**
 * Clients that use a cluster while faults are injected, the recording of their calls, and the checks of that history.
 *
 * <p>The history has the times and the outcome of every call. Every retry is recorded as a separate call.
 */
@NullMarked
package io.actd.multijvm.load;

import org.jspecify.annotations.NullMarked;
