/** The streams of keys: ranges in pages, and watches. */
@NullMarked
package io.actd.actors.request.kv;

import org.jspecify.annotations.NullMarked;
