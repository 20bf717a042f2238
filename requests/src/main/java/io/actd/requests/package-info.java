/**
 * The path of every request, independent of any transport. {@link io.actd.requests.RequestProcessor} is the entry
 * point. The subpackages have the operations that need more than the applied state.
 */
@NullMarked
package io.actd.requests;

import org.jspecify.annotations.NullMarked;
