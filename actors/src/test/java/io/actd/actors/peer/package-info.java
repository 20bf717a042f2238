@NullMarked
package io.actd.actors.peer;

import org.jspecify.annotations.NullMarked;
