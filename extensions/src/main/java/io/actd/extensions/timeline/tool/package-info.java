/** {@code actdctl top}. */
@NullMarked
package io.actd.extensions.timeline.tool;

import org.jspecify.annotations.NullMarked;
