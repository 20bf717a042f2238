/**
 * Service discovery: a DNS server for the service instances in the store, and health checks that register those
 * instances.
 */
@NullMarked
package io.actd.extensions.registry;

import org.jspecify.annotations.NullMarked;
