package io.actd.testkit.fault;

/**
 * Members and their clients, on which a {@link Scenario} can be played. The members are simulated or are real
 * processes. The cluster records what its clients see, and checks that history after the scenario.
 *
 * <p>Each method throws an {@link AssertionError} if the cluster does not behave as it must.
 */
public interface Cluster {
    /**
     * Injects the fault, and returns once it has taken effect.
     *
     * @throws IllegalArgumentException if this cluster cannot have that kind of fault
     */
    void inject(Fault fault);

    /** Ends all faults, starts the members that are down, and returns once they serve clients and vote. */
    void heal();

    /** Returns once the condition holds. */
    void await(Condition condition);
}
