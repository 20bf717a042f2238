/** {@code actdctl service}. */
@NullMarked
package io.actd.extensions.registry.tool;

import org.jspecify.annotations.NullMarked;
