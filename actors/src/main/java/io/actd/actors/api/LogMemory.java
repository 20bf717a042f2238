package io.actd.actors.api;

import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.environment.MemoryBudgets.Part;

/**
 * The parts of {@link Budget#LOG}, in the order in which a command passes them. Each stage has its own limit, because
 * it must be able to drain the stage before it.
 */
public final class LogMemory {
    /** Commands that were accepted from clients and have no response yet. */
    public static final Part PROPOSALS = new Part(Budget.LOG, "proposals", 10, 256);

    /**
     * Entries of the Raft log. The limit applies to those that are kept only for peers, and the WAL has the older ones.
     */
    public static final Part ENTRIES = new Part(Budget.LOG, "entries", 5, 16);

    /** Messages to peers that are still in this process. */
    public static final Part UNSENT = new Part(Budget.LOG, "unsent", 5, 128);

    /** Records that are applied but not yet durable in the store. */
    public static final Part UNFLUSHED = new Part(Budget.LOG, "unflushed", 7, 64);

    private LogMemory() {}
}
