/** Finds out what is wrong with a cluster, for members and tools. Start at {@link io.actd.protocol.diagnosis.Diagnosis}. */
@NullMarked
package io.actd.protocol.diagnosis;

import org.jspecify.annotations.NullMarked;
