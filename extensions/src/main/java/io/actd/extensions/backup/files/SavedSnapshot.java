package io.actd.extensions.backup.files;

import java.nio.file.Path;
import java.time.Instant;

/**
 * A snapshot in a backup.
 *
 * @param time when it was requested, in whole seconds
 * @param revision of the store in the snapshot
 */
public record SavedSnapshot(Path path, Instant time, long revision) {}
