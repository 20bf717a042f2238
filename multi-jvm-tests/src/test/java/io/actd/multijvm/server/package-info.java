/** Starts, stops and kills server processes and reads their logs: actd, or etcd to validate the tests themselves. */
@NullMarked
package io.actd.multijvm.server;

import org.jspecify.annotations.NullMarked;
