/** The actor that runs Raft: one behavior per role, and the classes that execute the Raft core's effects. */
@NullMarked
package io.actd.actors.raft;

import org.jspecify.annotations.NullMarked;
