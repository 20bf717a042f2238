/** The training run, which produces the AOT cache. */
@NullMarked
package io.actd.node.aot;

import org.jspecify.annotations.NullMarked;
