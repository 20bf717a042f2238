@NullMarked
package io.actd.persistence.snapshot;

import org.jspecify.annotations.NullMarked;
