/**
 * Short example applications. The first argument of each is the store's client URLs, e.g.
 * {@code http://127.0.0.1:2379}.
 */
@NullMarked
package io.actd.examples;

import org.jspecify.annotations.NullMarked;
