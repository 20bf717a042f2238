/** The whole store on disk, which {@code BackendFactory} opens: two databases and the blob files (ADR 13). */
@NullMarked
package io.actd.persistence.backend.split;

import org.jspecify.annotations.NullMarked;
