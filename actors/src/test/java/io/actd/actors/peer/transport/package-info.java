@NullMarked
package io.actd.actors.peer.transport;

import org.jspecify.annotations.NullMarked;
