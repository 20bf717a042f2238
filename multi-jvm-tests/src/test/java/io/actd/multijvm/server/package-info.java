/** Starts, stops, kills and reads the log of one server process: the product, or Debian's etcd to check the tests. */
@NullMarked
package io.actd.multijvm.server;

import org.jspecify.annotations.NullMarked;
