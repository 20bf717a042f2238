package io.actd.actors.bootstrap;

import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.protocol.join.ClusterInfoResponse;
import org.jspecify.annotations.Nullable;

/** The decisions of a {@link Running} process that depend on its {@link MembershipMode}. Texts are for the operator. */
public interface RunningRules {
    /**
     * Returns whether a member keeps asking its addresses while the cluster is healthy, because an empty process may
     * start at any.
     */
    boolean watchesAddresses();

    /**
     * Returns how this member stops after a response that says it was removed, or null if the responder is not to be
     * believed.
     */
    Stop.@Nullable Cause onRemoved(LocalMember member, String address, ClusterInfoResponse response);

    /** Returns what the response of a process outside this incarnation proves about a duplicate bootstrap. */
    Evidence evidence(
            DuplicateBootstrapDetector detector, LocalMember member, String address, ClusterInfoResponse response);

    /** Returns what the operator must do if no peer reaches this member, as a clause in the imperative. */
    String urlAdvice();

    /** Returns the change that records the peer URLs of this member, if one is to be proposed now; otherwise null. */
    default @Nullable MemberChange urlChange(LocalMember member) {
        return null;
    }

    /** Returns whether an advertised URL cannot be recorded until a peer has dialed it. */
    default boolean hasUnreachedUrl(LocalMember member) {
        return false;
    }

    /**
     * Returns whether an advertised URL cannot be recorded until another member has reported that it no longer has it.
     */
    default boolean awaitsUrlOfPeer(LocalMember member) {
        return false;
    }

    /** Returns why an advertised URL is not recorded, or null if there is no such reason. */
    default @Nullable String urlProblem(LocalMember member) {
        return null;
    }
}
