@NullMarked
package io.actd.actors.snapshot;

import org.jspecify.annotations.NullMarked;
