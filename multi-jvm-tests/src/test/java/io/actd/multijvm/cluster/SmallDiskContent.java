package io.actd.multijvm.cluster;

/** The data that a member keeps on its small disk; the rest is on the host's disk. */
public enum SmallDiskContent {
    LOG_AND_STORE,
    LOG,
    STORE
}
