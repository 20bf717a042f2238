/** The attributes, versions and status that members exchange, and the checks of membership changes. */
@NullMarked
package io.actd.actors.cluster;

import org.jspecify.annotations.NullMarked;
