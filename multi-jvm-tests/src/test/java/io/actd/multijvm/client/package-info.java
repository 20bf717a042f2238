/** A thin gRPC client for etcd's API. It can also send requests that a normal client would not send. */
@NullMarked
package io.actd.multijvm.client;

import org.jspecify.annotations.NullMarked;
