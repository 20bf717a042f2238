package io.actd.statemachine.cluster;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.Member;
import io.actd.protocol.wal.ConfChange;
import io.actd.raft.invariant.Invariant;
import io.actd.statemachine.cluster.ConfChangeRules.AutomaticChange;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.State;
import java.util.Collections;

/**
 * Evaluates conf changes like commands (spec cluster.md). A rejected change has no effect, on any member.
 *
 * @param localMaxLearners the limit that applies until the cluster carries limits in the log
 */
public record ConfChangeEvaluator(ClusterTable cluster, int localMaxLearners) {
    /**
     * Returns the effect of a change, without making it.
     *
     * @throws RequestException if the change is rejected
     * @throws IllegalStateException if it needs a later release, or an extension that this member lacks
     */
    public Command.Effect evaluate(ConfChange change, State state) {
        var unknownFields = change.getUnknownFields().asMap().keySet();
        if (!unknownFields.isEmpty()) throw cluster.unknown("a conf change with the fields " + unknownFields);
        long id = change.getNodeId();
        var context = checkedContext(change);
        var automatic = context.details() == null
                ? null
                : new AutomaticChange(change.getType(), context.member(), context.replaces(), context.details());
        var effect = automatic == null ? manual(change.getType(), id, context) : automatic(automatic);
        return ClusterCommands.change(state, same -> {
            var voters = cluster.membership().voters();
            effect.run();
            long removedId = cluster.wasRemoved(id) ? id : context.replaces();
            boolean votersChanged = !voters.equals(cluster.membership().voters());
            cluster.rules().onApplied(automatic, removedId, votersChanged);
        });
    }

    /** Like {@link #evaluate}, for a change in etcd's log. The effect modifies only the members. */
    Runnable evaluateManual(ConfChange change) {
        return manual(change.getType(), change.getNodeId(), checkedContext(change));
    }

    private Runnable manual(ConfChange.Type type, long id, ConfChanges.Context context) {
        return switch (type) {
            case AddNode -> context.promote() ? promote(cluster.require(id)) : add(context, false);
            case AddLearnerNode -> context.replaces() == 0 ? add(context, true) : replace(context);
            case UpdateNode ->
                context.disk() == 0
                        ? update(cluster.require(id), context.member())
                        : bind(cluster.require(id), context.disk());
            case RemoveNode -> remove(cluster.require(id));
        };
    }

    private Runnable automatic(AutomaticChange change) {
        cluster.rules().check(change);
        long id = change.member().getID();
        return switch (change.type()) {
            case AddNode -> promote(cluster.require(id));
            case AddLearnerNode -> cluster.find(id) == null ? join(change) : demote(cluster.require(id));
            case RemoveNode -> remove(cluster.require(id));
            case UpdateNode -> throw new RequestException(EtcdError.INVALID_REQUEST);
        };
    }

    private Runnable demote(Member member) {
        return () -> cluster.put(member.toBuilder().setIsLearner(true).build());
    }

    private Runnable join(AutomaticChange change) {
        var replica = change.member().toBuilder().setIsLearner(true).build();
        long lostId = change.replaces();
        var registration = new MemberRegistration(replica.getID(), false);
        return lostId == 0
                ? () -> cluster.put(replica, registration)
                : () -> cluster.replace(lostId, replica, registration);
    }

    private Runnable add(ConfChanges.Context context, boolean learner) {
        var member = context.member().toBuilder().setIsLearner(learner).build();
        EtcdError.MEMBER_EXISTS.throwIf(cluster.find(member.getID()) != null);
        requireUnusedPeerUrls(member);
        boolean ofActd = cluster.allows(Feature.LIMITS_IN_LOG); // false for the initial members, and in etcd's logs
        int maxLearners = ofActd ? Math.max(1, context.maxLearners()) : localMaxLearners;
        EtcdError.TOO_MANY_LEARNERS.throwIf(
                learner && !cluster.rules().hasReplicas() && cluster.regularLearnerCount() >= maxLearners); // spec M-5
        return () -> cluster.put(member, ofActd ? MemberRegistration.AWAITING_DISK : MemberRegistration.DEFAULT);
    }

    /** Binds a member to its first disk. A later disk must replace the member instead. */
    private Runnable bind(Member member, long disk) {
        EtcdError.MEMBER_EXISTS.throwIf(!cluster.registrationOf(member.getID()).isAwaitingDisk());
        return () -> cluster.put(member, new MemberRegistration(disk, false));
    }

    private Runnable promote(Member member) {
        EtcdError.MEMBER_NOT_LEARNER.throwIf(!member.getIsLearner()); // spec M-10
        var disk = cluster.registrationOf(member.getID()).disk();
        return () -> cluster.put(member.toBuilder().setIsLearner(false).build(), new MemberRegistration(disk, false));
    }

    /**
     * Replaces a lost member. Only one replacement may be in progress, because each costs a vote until the new member
     * has caught up.
     */
    private Runnable replace(ConfChanges.Context context) {
        var replacement = context.member().toBuilder().setIsLearner(true).build();
        EtcdError.MEMBER_EXISTS.throwIf(cluster.find(replacement.getID()) != null);
        long lostId = context.replaces();
        boolean autoPromote = !cluster.require(lostId).getIsLearner() || cluster.isAutoPromote(lostId);
        for (var other : cluster.all()) {
            EtcdError.TOO_MANY_LEARNERS.throwIf(other.getID() != lostId && cluster.isAutoPromote(other.getID()));
        }
        return () -> cluster.replace(lostId, replacement, new MemberRegistration(replacement.getID(), autoPromote));
    }

    /** Updates only the peer URLs (spec M-9). */
    private Runnable update(Member member, Member wanted) {
        requireUnusedPeerUrls(wanted);
        return () -> cluster.put(member.toBuilder()
                .clearPeerURLs()
                .addAllPeerURLs(wanted.getPeerURLsList())
                .build());
    }

    private Runnable remove(Member member) {
        return () -> cluster.remove(member.getID());
    }

    /** Spec M-4. */
    private void requireUnusedPeerUrls(Member candidate) {
        for (var other : cluster.all()) {
            EtcdError.PEER_URL_EXISTS.throwIf(other.getID() != candidate.getID()
                    && !Collections.disjoint(other.getPeerURLsList(), candidate.getPeerURLsList()));
        }
    }

    private ConfChanges.Context checkedContext(ConfChange change) {
        long id = change.getNodeId();
        EtcdError.MEMBER_NOT_FOUND.throwIf(cluster.wasRemoved(id)); // spec H-7, M-8
        var context = ConfChanges.context(change);
        long named = context.member().getID();
        Invariant.check(named == id, "conf-change-names-one-member", named, id);
        return context;
    }
}
