/** {@code actdctl cluster}. */
@NullMarked
package io.actd.extensions.managed.tool;

import org.jspecify.annotations.NullMarked;
