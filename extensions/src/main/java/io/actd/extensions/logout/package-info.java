/** Serves {@code Logout}, which ends a token before it expires. The web console calls it. */
@NullMarked
package io.actd.extensions.logout;

import org.jspecify.annotations.NullMarked;
