/**
 * Runs the members of the store in the nodes of an application's Pekko cluster. Start reading at
 * {@link io.actd.pekko.embedded.EmbeddedStore} and the resource {@code actd-embedded.conf}.
 */
@NullMarked
package io.actd.pekko.embedded;

import org.jspecify.annotations.NullMarked;
