/** The flag {@code --request-id} of the commands that write. */
@NullMarked
package io.actd.extensions.requestid.tool;

import org.jspecify.annotations.NullMarked;
