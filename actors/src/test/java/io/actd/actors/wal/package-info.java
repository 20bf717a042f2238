@NullMarked
package io.actd.actors.wal;

import org.jspecify.annotations.NullMarked;
