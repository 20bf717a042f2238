@NullMarked
package io.actd.actors.watch;

import org.jspecify.annotations.NullMarked;
