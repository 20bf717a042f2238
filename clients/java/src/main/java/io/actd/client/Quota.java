package io.actd.client;

/**
 * The limits of a prefix and its current usage, from {@link Store#quotas}. Bytes are the lengths of the keys, including
 * any namespace, plus the lengths of their values.
 *
 * @param maxKeys 0 for no limit
 * @param maxBytes 0 for no limit
 * @param maxHistoryBytes 0 for the default
 * @param historyBytes the size of the revisions that a compaction would free, without those of nested quotas
 * @param historyLimitBytes {@code maxHistoryBytes}, or else the default that the member applies now; 0 if there is
 *     neither
 */
public record Quota(
        Bytes prefix,
        long maxKeys,
        long maxBytes,
        long maxHistoryBytes,
        long keys,
        long liveBytes,
        long historyBytes,
        long historyLimitBytes) {}
