/** The operator's settings for the client ports. */
@NullMarked
package io.actd.grpc.config;

import org.jspecify.annotations.NullMarked;
