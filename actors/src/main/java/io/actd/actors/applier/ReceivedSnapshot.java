package io.actd.actors.applier;

import io.actd.persistence.state.StateMachine;

/**
 * A store received from the leader, opened and loaded, which is about to replace the member's own.
 *
 * @param name name of its directory
 */
public record ReceivedSnapshot(String name, StateMachine.LoadedStore state) {}
