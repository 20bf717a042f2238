/** How DNS and health checks reach the keys of their member: through requests of etcd's API, like any other client. */
@NullMarked
package io.actd.extensions.registry.client;

import org.jspecify.annotations.NullMarked;
