package io.actd.actors.applier;

import io.actd.statemachine.StateMachine;

/**
 * A snapshot from the leader that is opened, loaded and about to replace the local store.
 *
 * @param name name of its directory
 */
public record ReceivedSnapshot(String name, StateMachine.LoadedStore state) {}
