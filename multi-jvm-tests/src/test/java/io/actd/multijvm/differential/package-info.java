/** Sends the same random requests to etcd and actd and compares every response. */
@NullMarked
package io.actd.multijvm.differential;

import org.jspecify.annotations.NullMarked;
