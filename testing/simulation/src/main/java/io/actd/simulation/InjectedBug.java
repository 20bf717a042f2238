package io.actd.simulation;

/** A deliberate defect of all members, to verify that the simulation detects the writes that it loses. */
public enum InjectedBug {
    NONE(""),
    /** Disks report a successful sync without syncing. */
    LYING_DISKS("--lying-disks"),
    /** A member that lost its disk rejoins under its old member id with an empty disk, as in etcd. */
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
