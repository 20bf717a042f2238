/** The training run from which members get their AOT cache; no part of a running member. */
@NullMarked
package io.actd.node.aot;

import org.jspecify.annotations.NullMarked;
