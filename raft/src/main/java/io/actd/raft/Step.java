package io.actd.raft;

import java.util.List;

/**
 * The effects of one event, in this order: the role change; notifications for the caller; at most one {@code Persist};
 * messages and I/O requests; at most one {@code Commit}; reads that may run.
 *
 * @param effects to be executed in this order
 */
public record Step(List<Effect> effects) {
    /** The result of an event without effects. */
    public static final Step NOTHING = new Step(List.of());
}
