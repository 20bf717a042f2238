/** Authentication from the first request on, for deployments in which a cluster can start without an operator. */
@NullMarked
package io.actd.extensions.rootuser;

import org.jspecify.annotations.NullMarked;
