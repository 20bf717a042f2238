/** Creates a member's actor system. */
@NullMarked
package io.actd.node.dispatch;

import org.jspecify.annotations.NullMarked;
