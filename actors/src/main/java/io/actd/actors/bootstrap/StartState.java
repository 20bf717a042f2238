package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.StartProtocol.LoadedOutdated;
import io.actd.actors.bootstrap.StartProtocol.Query;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;

/** A state of the {@link StartProtocol}. It reads from and adds effects to the {@link StartContext}. */
sealed interface StartState permits Joining, Running {
    /** The reason while a member with an ID opens its files and catches up. */
    String STARTING = "the member is starting";

    /** Sends the requests that are due. */
    void onTick();

    /**
     * Sends a request to this address, unless one is in flight.
     *
     * @param dialBack whether the receiver is to send requests to the peer URLs of this process
     */
    void ask(String address, boolean dialBack);

    /** Handles the request of another process. */
    void onRequest(ClusterInfoRequest request);

    default void onLoadedOutdated(LoadedOutdated loaded) {}

    default void onConnected(Query query) {}

    void onResponse(Query query, ClusterInfoResponse response);

    default void onFailure(Query query, boolean connected) {}

    /** Takes the decisions that are possible after an event, and returns the next state. */
    StartState advance();

    /** Returns the part of the response to other processes that depends on the state. */
    ClusterInfoResponse response();

    Duration tickInterval();

    /** Returns the {@link StartProtocol#notReadyReason} in this state. */
    String notReadyReason();
}
