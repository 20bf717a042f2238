package io.actd.extensions.managed;

import io.actd.actors.member.MemberApi;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.cluster.ConfChangeRules;
import io.actd.statemachine.cluster.ConfChangeRules.AutomaticChange;
import io.actd.statemachine.operation.State;
import java.util.Collections;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of managed membership: its settings, the members' zones, the drained names and the latest
 * events. It is one record, which a cluster with manual membership does not have. Modified by the writer thread,
 * readable from any thread.
 */
public final class ManagedTable implements Table, ConfChangeRules {
    /** The maximum number of members. All of them are connected to each other. */
    static final int MAX_MEMBERS = 32;

    static final int MAX_EVENTS = 100;
    static final int MAX_DRAINED = 256;
    private static final byte[] KEY = RecordCodec.utf8("state");

    private final BufferedBackend backend;
    private final ClusterTable cluster;
    private volatile ManagedMembership current;

    ManagedTable(BufferedBackend backend, ClusterTable cluster) {
        this.cluster = cluster;
        this.backend = backend;
        var stored = backend.get(ManagedExtension.BUCKET, KEY);
        this.current = stored == null
                ? ManagedMembership.getDefaultInstance()
                : RecordCodec.parse(ManagedMembership.parser(), stored, ManagedExtension.BUCKET);
    }

    /** Returns the table of a state. Do not keep it, because a snapshot may replace the state. */
    public static ManagedTable of(State state) {
        return state.table(ManagedTable.class);
    }

    /** Returns the current table of a member. */
    public static ManagedTable of(MemberApi member) {
        return of(member.state().current());
    }

    /** Returns whether the leader manages the membership, even if that is paused. Every learner is then a replica. */
    public boolean isEnabled() {
        return current.hasSettings();
    }

    /** Returns the whole state; the default instance if the membership is manual. */
    public ManagedMembership get() {
        return current;
    }

    /** Returns whether the member of this name is to leave the cluster or has left it, and must not join again. */
    boolean isDrained(String name) {
        return current.getDrainedList().contains(name);
    }

    /**
     * Returns whether the replica can expect a vote, because the cluster has too few voters. While managed membership
     * is paused, only a replica that has replaced a lost disk and has not had a vote since is promoted.
     */
    @Override
    public boolean promotes(long replicaId) {
        var state = current;
        return cluster.membership().voters().size() < state.getSettings().getVoters()
                && (!state.getSettings().getPaused() || replacesLostDisk(state, replicaId));
    }

    /** Returns whether the latest change of this member was that it joined in place of a member whose disk was lost. */
    public static boolean replacesLostDisk(ManagedMembership state, long memberId) {
        return state.getEventsList().reversed().stream()
                .filter(event -> event.getMemberId() == memberId)
                .limit(1)
                .anyMatch(event -> event.getCause() == MembershipEvent.Cause.LOST_DISK);
    }

    @Override
    public boolean hasReplicas() {
        return isEnabled();
    }

    @Override
    public void check(AutomaticChange change) {
        var details = ManagedChanges.details(change);
        EtcdError.MEMBERSHIP_NOT_MANAGED.throwIf(!isEnabled());
        var action = details.getEvent().getAction();
        EtcdError.INVALID_REQUEST.throwIf(change.type() != ManagedChanges.typeOf(action));
        if (action == MembershipEvent.Action.JOIN) {
            checkJoin(change.member(), change.replaces());
        } else {
            EtcdError.MEMBERSHIP_CHANGED.throwIf(details.getVersion() != current.getVersion());
            cluster.require(change.member().getID());
        }
    }

    /**
     * Rejects a replica that was drained, whose ID, name or peer URLs another member has, or for which the cluster has
     * no room.
     *
     * @param lostId the member that it replaces; 0 if none
     */
    void checkJoin(Member replica, long lostId) {
        if (lostId != 0) cluster.require(lostId);
        EtcdError.MEMBER_DRAINED.throwIf(isDrained(replica.getName()));
        EtcdError.MEMBER_EXISTS.throwIf(cluster.find(replica.getID()) != null);
        var others =
                cluster.all().stream().filter(other -> other.getID() != lostId).toList();
        for (var other : others) {
            EtcdError.MEMBER_EXISTS.throwIf(other.getName().equals(replica.getName()));
            EtcdError.PEER_URL_EXISTS.throwIf(
                    !Collections.disjoint(other.getPeerURLsList(), replica.getPeerURLsList()));
        }
        EtcdError.TOO_MANY_MEMBERS.throwIf(others.size() >= MAX_MEMBERS);
    }

    @Override
    public void onApplied(@Nullable AutomaticChange change, long removedId, boolean votersChanged) {
        if (!isEnabled()) return;
        if (change == null) {
            // An operator who changes the voters by hand ends the move of a vote.
            update(next -> next.removeZones(removedId).setMovingFrom(votersChanged ? 0 : next.getMovingFrom()));
            return;
        }
        var details = ManagedChanges.details(change);
        update(details.getEvent().toBuilder(), next -> {
            next.removeZones(removedId);
            if (details.getEvent().getAction() != MembershipEvent.Action.JOIN) {
                next.setMovingFrom(details.getMovingFrom());
            }
            // The replacement of a lost disk takes a vote away, which may complete a move.
            else if (cluster.membership().voters().size() == next.getSettings().getVoters()) {
                next.clearMovingFrom();
            }
        });
    }

    /**
     * Adds the state of managed membership to the status of the cluster. A member that does not respond is listed with
     * the zone that it has last reported.
     */
    @Override
    public void describe(ClusterStatusResponse.Builder status) {
        var state = current;
        if (!state.hasSettings()) return;
        status.setManaged(state.toBuilder().clearZones());
        for (var member : status.getMembersBuilderList()) {
            if (!MemberApi.hasResponded(member.build())) {
                member.setZone(state.getZonesOrDefault(member.getMember().getID(), ""));
            }
        }
    }

    /** Stores a change under the next version. */
    void update(Consumer<ManagedMembership.Builder> change) {
        var next = current.toBuilder().setVersion(current.getVersion() + 1);
        change.accept(next);
        current = next.build();
        backend.put(ManagedExtension.BUCKET, KEY, current.toByteArray());
    }

    /** Stores a change with the event that explains it. */
    void update(MembershipEvent.Builder event, Consumer<ManagedMembership.Builder> change) {
        update(next -> {
            if (next.getEventsCount() == MAX_EVENTS) next.removeEvents(0);
            change.accept(next.addEvents(event.setVersion(next.getVersion())));
        });
    }

    void disable() {
        current = ManagedMembership.getDefaultInstance();
        backend.delete(ManagedExtension.BUCKET, KEY);
    }
}
