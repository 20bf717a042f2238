/** {@code actdctl standby}. */
@NullMarked
package io.actd.extensions.standby.tool;

import org.jspecify.annotations.NullMarked;
