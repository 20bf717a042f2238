@NullMarked
package io.actd.actors.peer.pekkocluster;

import org.jspecify.annotations.NullMarked;
