/** What the adapters share: the metadata of a request, and the lifetime of its HTTP exchange. */
@NullMarked
package io.actd.grpc.call;

import org.jspecify.annotations.NullMarked;
