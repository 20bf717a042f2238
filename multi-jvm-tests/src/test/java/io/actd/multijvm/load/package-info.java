/**
 * Clients that use a cluster while faults happen, the recording of their calls, and the checks of their answers.
 *
 * <p>The recording has the times and the outcome of every call. Every retry is recorded as a call of its own.
 */
@NullMarked
package io.actd.multijvm.load;

import org.jspecify.annotations.NullMarked;
