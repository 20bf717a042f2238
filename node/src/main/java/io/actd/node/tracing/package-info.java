/** OpenTelemetry spans for client calls and for the stages of a write. */
@NullMarked
package io.actd.node.tracing;

import org.jspecify.annotations.NullMarked;
