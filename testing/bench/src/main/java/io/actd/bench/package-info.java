/** Benchmarks of actd and etcd side by side, in one run on one host. */
@NullMarked
package io.actd.bench;

import org.jspecify.annotations.NullMarked;
