@NullMarked
package io.actd.actors.raft;

import org.jspecify.annotations.NullMarked;
