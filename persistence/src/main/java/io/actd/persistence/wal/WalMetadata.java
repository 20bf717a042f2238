package io.actd.persistence.wal;

/** The member and the cluster that a log belongs to (spec FM-11). Ids are unsigned. */
public record WalMetadata(long memberId, long clusterId) {}
