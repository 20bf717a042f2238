@NullMarked
package io.actd.persistence.wal;

import org.jspecify.annotations.NullMarked;
