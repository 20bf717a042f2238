/** The list of extensions. No other package of the core names an extension. */
@NullMarked
package io.actd.node.extension;

import org.jspecify.annotations.NullMarked;
