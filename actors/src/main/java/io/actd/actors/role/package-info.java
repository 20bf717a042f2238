/** The actor that runs Raft: one behaviour for each role, and the code that carries out effects. */
@NullMarked
package io.actd.actors.role;

import org.jspecify.annotations.NullMarked;
