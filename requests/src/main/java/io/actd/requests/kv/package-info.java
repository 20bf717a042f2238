/** The streams of keys: ranges in pages, and watches. */
@NullMarked
package io.actd.requests.kv;

import org.jspecify.annotations.NullMarked;
