package io.actd.persistence.identity;

import java.util.List;

/** The places in this package at which a test may let the process die; explained in {@code docs/design/failpoints.md}. */
public final class IdentityFailpoints {
    public static final String BEFORE_RENAME = "disk-identity-before-rename";
    public static final String AFTER_RENAME = "disk-identity-after-rename-before-dirsync";

    public static final List<String> ALL = List.of(BEFORE_RENAME, AFTER_RENAME);

    private IdentityFailpoints() {}
}
