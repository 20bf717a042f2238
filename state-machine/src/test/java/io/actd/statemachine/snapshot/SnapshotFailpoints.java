package io.actd.statemachine.snapshot;

import java.util.List;

/** The failpoints of this package; see {@code docs/design/failpoints.md}. */
public final class SnapshotFailpoints {
    public static final List<String> ALL = List.of(
            "copy-after-batch",
            "copy-before-complete",
            "copy-after-complete",
            "store-before-delete",
            "store-after-delete-before-dirsync");

    private SnapshotFailpoints() {}
}
