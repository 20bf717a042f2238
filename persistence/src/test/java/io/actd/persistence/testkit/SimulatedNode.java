package io.actd.persistence.testkit;

/** A file or a directory on a simulated disk. */
sealed interface SimulatedNode permits SimulatedDirectory, SimulatedFile {
    /** Returns a copy in which the visible content is durable. */
    SimulatedNode copy();
}
