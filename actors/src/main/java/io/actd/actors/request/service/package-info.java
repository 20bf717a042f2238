/** Maps the methods of the {@code .proto} files to their operations. */
@NullMarked
package io.actd.actors.request.service;

import org.jspecify.annotations.NullMarked;
