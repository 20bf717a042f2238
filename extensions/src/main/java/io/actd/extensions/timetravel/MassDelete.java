package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Many keys that were deleted in the revisions {@code (afterRevision, lastRevision]}, and that an undo can still
 * restore.
 *
 * @param prefix common to those keys; null if the reader may not read all of it
 * @param unixMillis the time of the last revision; 0 if it is unknown
 * @param journal whether a sample of the keys has one of a Pekko journal, which an undo refuses by default
 */
public record MassDelete(
        long afterRevision,
        long lastRevision,
        long keys,
        @Nullable ByteString prefix,
        long unixMillis,
        boolean journal) {}
