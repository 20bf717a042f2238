package io.actd.statemachine.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MembershipEvent;
import java.util.function.Consumer;

/**
 * The replicated state of managed membership: its settings, the members' zones, the drained names and the latest events. It is one
 * record, which a cluster with manual membership does not have. Modified by the writer thread, readable from any thread.
 */
public final class ManagedTable {
    /** The maximum number of members. All of them are connected to each other. */
    public static final int MAX_MEMBERS = 32;

    static final int MAX_EVENTS = 100;
    static final int MAX_DRAINED = 256;
    private static final byte[] KEY = RecordCodec.utf8("state");

    private final BufferedBackend backend;
    private volatile ManagedMembership current;

    ManagedTable(BufferedBackend backend) {
        this.backend = backend;
        var stored = backend.get(Bucket.EXTENSION_14, KEY);
        try {
            this.current =
                    stored == null ? ManagedMembership.getDefaultInstance() : ManagedMembership.parseFrom(stored);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the record of managed membership is unreadable", e);
        }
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
    public boolean isDrained(String name) {
        return current.getDrainedList().contains(name);
    }

    /**
     * Returns whether the leader is to promote this replica, or another, because the cluster has too few voters. While managed
     * membership is paused, that applies only to a replica that has replaced a lost disk and has not had a vote since.
     */
    public boolean promotes(long replicaId, int voters) {
        var state = current;
        return voters < state.getSettings().getVoters()
                && (!state.getSettings().getPaused() || replacesLostDisk(state, replicaId));
    }

    /** Returns whether the latest change of this member was that it joined in place of a member whose disk was lost. */
    public static boolean replacesLostDisk(ManagedMembership state, long memberId) {
        return state.getEventsList().reversed().stream()
                .filter(event -> event.getMemberId() == memberId)
                .limit(1)
                .anyMatch(event -> event.getCause() == MembershipEvent.Cause.LOST_DISK);
    }

    /** Returns a member's zone; empty if it has none, or has not reported it yet. */
    public String zoneOf(long memberId) {
        return current.getZonesOrDefault(memberId, "");
    }

    /** Stores a change under the next version. */
    void update(Consumer<ManagedMembership.Builder> change) {
        var next = current.toBuilder().setVersion(current.getVersion() + 1);
        change.accept(next);
        current = next.build();
        backend.put(Bucket.EXTENSION_14, KEY, current.toByteArray());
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
        backend.delete(Bucket.EXTENSION_14, KEY);
    }
}
