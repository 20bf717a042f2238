package io.actd.persistence.testkit;

/** A file or a directory on a simulated disk. */
sealed interface SimulatedNode permits SimulatedDirectory, SimulatedFile {
    /** A copy that holds, durably, what programs see here. */
    SimulatedNode copy();
}
