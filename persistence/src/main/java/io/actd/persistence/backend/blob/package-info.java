/** The append-only files in which {@code BlobBackend} keeps large values, and their garbage collection (ADR 19). */
@NullMarked
package io.actd.persistence.backend.blob;

import org.jspecify.annotations.NullMarked;
