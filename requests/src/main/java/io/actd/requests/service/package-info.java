/** Maps the methods of the {@code .proto} files to their operations. */
@NullMarked
package io.actd.requests.service;

import org.jspecify.annotations.NullMarked;
