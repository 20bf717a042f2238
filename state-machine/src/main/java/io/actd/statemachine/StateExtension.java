package io.actd.statemachine;

/** What a feature adds to the replicated state. */
public interface StateExtension {}
