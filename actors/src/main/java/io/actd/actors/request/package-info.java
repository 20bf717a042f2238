/**
 * The path of every request, independent of any transport. {@link io.actd.actors.request.RequestProcessor} is the entry point.
 * The subpackages have the operations that need more than the applied state.
 */
@NullMarked
package io.actd.actors.request;

import org.jspecify.annotations.NullMarked;
