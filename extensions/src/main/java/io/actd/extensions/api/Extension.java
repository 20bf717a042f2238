package io.actd.extensions.api;

import io.actd.statemachine.StateExtension;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A feature that etcd does not have. An instance has no state, because it serves all members in the process.
 *
 * <p>An extension declares its flags in a resource named {@code flags.table} in its package. The file of that name in
 * the module {@code node} explains the notation.
 */
public interface Extension {
    /**
     * Returns what the extension adds to the replicated state. That is the extension itself if it is a
     * {@link StateExtension}. It must not depend on flags, because all members must agree.
     */
    default List<StateExtension> state() {
        return this instanceof StateExtension own ? List.of(own) : List.of();
    }

    /**
     * Returns values for flags of the core that the operator has left out, by name.
     *
     * @throws IllegalArgumentException with a message for the operator
     */
    default Map<String, String> defaults(Flags flags) {
        return Map.of();
    }

    /**
     * Returns the mode that replaces etcd's manual membership, if the flags ask for it. At most one extension may have
     * one.
     */
    default Optional<AutoJoin> autoJoin(Flags flags) {
        return Optional.empty();
    }

    /**
     * Checks the extension's flags before the process opens any file or port.
     *
     * @throws IllegalArgumentException with a message for the operator
     */
    default void validate(Flags flags) {}

    /**
     * Adds the extension's methods, listeners and tasks to a member that is about to start. With the default flags it
     * must not do any I/O.
     *
     * @throws java.io.UncheckedIOException to fail the start, with a message for the operator
     */
    void setUp(MemberSetup setup);
}
