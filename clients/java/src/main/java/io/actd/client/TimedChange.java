package io.actd.client;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A past put or delete, from {@link Store#changes}.
 *
 * @param change includes the previous key-value, if the key existed
 * @param time by the clock of the member that received the write; null if the cluster has not recorded it
 * @param precision how much earlier than {@code time} it may have been written; zero if that is exact
 */
public record TimedChange(Change change, @Nullable Instant time, Duration precision) {}
