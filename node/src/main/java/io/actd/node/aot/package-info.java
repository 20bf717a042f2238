/** The build-time training run that produces the AOT cache. Not used by a running member. */
@NullMarked
package io.actd.node.aot;

import org.jspecify.annotations.NullMarked;
