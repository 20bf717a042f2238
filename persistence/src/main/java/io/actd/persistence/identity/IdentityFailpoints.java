package io.actd.persistence.identity;

import java.util.List;

/** The failpoints of this package; see {@code docs/design/failpoints.md}. */
public final class IdentityFailpoints {
    public static final String BEFORE_RENAME = "disk-identity-before-rename";
    public static final String AFTER_RENAME = "disk-identity-after-rename-before-dirsync";

    public static final List<String> ALL = List.of(BEFORE_RENAME, AFTER_RENAME);

    private IdentityFailpoints() {}
}
