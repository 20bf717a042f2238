package io.actd.persistence.wal;

import java.util.List;

/** The failpoints of this package; see {@code docs/design/failpoints.md}. */
public final class WalFailpoints {
    public static final List<String> ALL = List.of(
            "wal-before-create-rename",
            "wal-after-create-rename-before-dirsync",
            "wal-before-write",
            "wal-after-write-before-sync",
            "wal-in-sync",
            "wal-after-sync",
            "wal-after-mark",
            "wal-before-cut-truncate",
            "wal-after-cut-head-before-sync",
            "wal-before-cut-rename",
            "wal-after-cut-rename-before-dirsync",
            "wal-after-cut",
            "wal-after-prepare-segment",
            "wal-before-purge",
            "wal-before-repair-truncate",
            "wal-after-repair-truncate-before-sync",
            "wal-after-write-again-before-sync");

    private WalFailpoints() {}
}
