/** Benchmarks of actd and etcd side by side, in one run on one machine. */
@NullMarked
package io.actd.bench;

import org.jspecify.annotations.NullMarked;
