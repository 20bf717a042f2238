/**
 * Plug-ins for Pekko Persistence. Journal and durable state check the stored number with each write, so if two actors
 * have the same id, one of them fails. {@code io.actd.protocol.PluginKeys} lists the keys.
 */
@NullMarked
package io.actd.pekko.persistence;

import org.jspecify.annotations.NullMarked;
