/** The streaming methods, as streams of messages. */
@NullMarked
package io.actd.grpc.stream;

import org.jspecify.annotations.NullMarked;
