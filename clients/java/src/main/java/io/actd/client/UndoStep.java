package io.actd.client;

/**
 * A part of an undo that fits in one atomic write.
 *
 * @param keys the range to pass to {@link Store#undo}
 * @param preview what that would change; only the counts, without {@link UndoResult#changes}
 */
public record UndoStep(Keys keys, UndoResult preview) {}
