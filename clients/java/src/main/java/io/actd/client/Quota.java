package io.actd.client;

/**
 * The limits of a prefix and its current usage, from {@link Store#quotas}. Bytes are the lengths of the keys, including
 * any namespace, plus the lengths of their values.
 *
 * @param maxKeys 0 for no limit
 * @param maxBytes 0 for no limit
 */
public record Quota(Bytes prefix, long maxKeys, long maxBytes, long keys, long liveBytes) {}
