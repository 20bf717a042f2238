/**
 * The keys and values of the service registry, for the Java client, {@code actdctl}, DNS and health checks. They have
 * the format of etcd's Go package {@code naming/endpoints}. The console's {@code services.js} follows the same rules.
 */
@NullMarked
package io.actd.protocol.naming;

import org.jspecify.annotations.NullMarked;
