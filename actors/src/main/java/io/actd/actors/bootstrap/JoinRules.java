package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.StartProtocol.Query;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The decisions of a {@link Joining} process that depend on its {@link MembershipMode}. Texts are for the operator. */
public interface JoinRules {
    /** Returns why the responding process does not belong to the cluster that the flags describe, or null if it may. */
    @Nullable
    String whyForeign(String address, ClusterInfoResponse response);

    /** Returns the ID of the responder's incarnation if that competes for this process, and otherwise 0. */
    long incarnationId(String address, ClusterInfoResponse response);

    /**
     * Returns the next request to this address, which asks to register the disk once the incarnation to join is
     * certain.
     */
    ClusterInfoRequest.Builder request(String address);

    /** Handles the request of another process. */
    default void onRequest(ClusterInfoRequest request) {}

    /**
     * Handles a response that is not foreign. Returns the member as which this process may start without registering
     * its disk, or null.
     */
    @Nullable
    StartMember onResponse(Query query, ClusterInfoResponse response);

    /** Stops the start if the responses so far show that it cannot succeed. */
    void checkRejected();

    /** Returns whether this process must never bootstrap, because it knows that its cluster exists. */
    boolean knowsCluster();

    /** Returns why the processes with these responses must not bootstrap together with this one, or null. */
    default @Nullable String bootstrapConflict(Map<String, ClusterInfoResponse> responses) {
        return null;
    }

    /** Returns what has to happen before this process may confirm a bootstrap, or null. */
    default @Nullable String bootstrapDelay() {
        return null;
    }

    /** Returns why the cluster does not accept this process yet, or null if that is not known. */
    @Nullable
    String waitReason();
}
