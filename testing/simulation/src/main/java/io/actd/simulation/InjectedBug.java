package io.actd.simulation;

/** A fault that the members have on purpose, to test that the simulation finds the writes that are lost by it. */
public enum InjectedBug {
    NONE(""),
    /** Disks report a sync without doing it. */
    LYING_DISKS("--lying-disks"),
    /** A member that lost its disk takes its place again with an empty one, as in etcd. */
    NO_IDENTITIES("--no-identities");

    private final String option;

    InjectedBug(String option) {
        this.option = option;
    }

    /** The option of {@code testing/simulate}, empty for none. */
    public String option() {
        return option;
    }
}
