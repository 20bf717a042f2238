package io.actd.requests.scheduler;

import io.actd.actors.queue.FairQueue;
import io.actd.statemachine.operation.Operation;

/**
 * The requests of one class that a client sends on one connection. They are served in the order of their arrival.
 *
 * @param connection equal for all requests on the same connection
 */
public record Flow(Operation.Priority priority, Client client, Object connection) implements FairQueue.Flow {}
