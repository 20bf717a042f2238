@NullMarked
package io.actd.persistence.mvcc;

import org.jspecify.annotations.NullMarked;
