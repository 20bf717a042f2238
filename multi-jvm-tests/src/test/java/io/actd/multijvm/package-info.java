/** End-to-end tests of actd with real processes, real clients and real faults. */
@NullMarked
package io.actd.multijvm;

import org.jspecify.annotations.NullMarked;
