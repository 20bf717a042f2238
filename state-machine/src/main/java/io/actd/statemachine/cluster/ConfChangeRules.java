package io.actd.statemachine.cluster;

import com.google.protobuf.ByteString;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.wal.ConfChange;
import org.jspecify.annotations.Nullable;

/**
 * The part that the replicated state of an extension takes in the membership. The defaults are etcd's behavior. What
 * the rules decide must depend only on the log. The writer thread calls {@link #check} and {@link #onApplied}, and any
 * thread may call the rest.
 */
@ExtensionApi
public interface ConfChangeRules {
    /** The rules of a store without such an extension. */
    ConfChangeRules MANUAL = new ConfChangeRules() {};

    /**
     * Returns whether the learners are replicas. A replica serves all requests, and does not count against
     * {@code --max-learners}. If its store is full or corrupt, it leaves service instead of raising an alarm for the
     * whole cluster.
     */
    default boolean hasReplicas() {
        return false;
    }

    /** Returns whether the cluster has too few voters, and the leader is going to promote this replica or another. */
    default boolean promotes(long replicaId) {
        return false;
    }

    /**
     * Checks a change of the extension. It must not modify anything.
     *
     * @throws io.actd.protocol.RequestException to reject the change
     * @throws IllegalStateException by default, because the member lacks the extension
     */
    default void check(AutomaticChange change) {
        throw new IllegalStateException("the log holds a conf change of an extension that this build of actd lacks");
    }

    /**
     * Observes a conf change that has just been applied.
     *
     * @param change null for a change of etcd's kind
     * @param removedId the member that was removed or replaced; 0 if none
     */
    default void onApplied(@Nullable AutomaticChange change, long removedId, boolean votersChanged) {}

    /** Adds this state to a report that already lists the members. */
    default void describe(ClusterStatusResponse.Builder status) {}

    /**
     * A conf change that an extension has decided on, and that only its {@link ConfChangeRules} can accept.
     *
     * @param type {@code AddNode} promotes a learner, and {@code RemoveNode} removes a member. {@code AddLearnerNode}
     *     demotes a voter, or adds a learner whose ID is that of its disk.
     * @param member only a new member needs more than its ID
     * @param replaces the member that is removed in the same step as a learner is added; 0 if none
     * @param details for the extension; the core does not read them
     */
    record AutomaticChange(ConfChange.Type type, Member member, long replaces, ByteString details) {}
}
