package io.actd.statemachine.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.protocol.RequestException;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.wal.ConfChange;
import io.actd.protocol.wal.RaftSnapshot;
import io.actd.raft.Entry;
import io.actd.raft.Membership;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The members of an etcd cluster, which can be advanced through etcd's log without the rest of its state. Methods throw
 * {@link IllegalArgumentException} for a malformed record or entry. Not thread-safe.
 */
public final class EtcdMembers {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final BufferedBackend records;
    private final ClusterTable table;

    /**
     * The learners whose peer URLs were updated. etcd 3.4 and 3.5.16 then list them as voters, and reject their
     * promotion.
     */
    private final Set<Long> updatedLearners = new HashSet<>();

    private EtcdMembers(BufferedBackend records) {
        this.records = records;
        this.table = new ClusterTable(records, ServerVersion.CURRENT);
    }

    /** Returns the state before the first entry, which has no members. */
    public static EtcdMembers empty() {
        return new EtcdMembers(BufferedBackend.inMemory());
    }

    /** Returns the members that a bbolt file has in its buckets {@code members} and {@code members_removed}. */
    public static EtcdMembers of(BoltFile file) throws IOException {
        var records = BufferedBackend.inMemory();
        file.read("members", (key, value) -> records.put(Bucket.MEMBERS, key, value));
        file.read("members_removed", (key, value) -> records.put(Bucket.MEMBERS_REMOVED, key, value));
        file.read("meta", (key, value) -> {
            if (Arrays.equals(key, ClusterTable.CONF_STATE)) records.put(Bucket.META, key, value);
        });
        return new EtcdMembers(records);
    }

    /**
     * Returns the members in the v2 store of a Raft snapshot (spec FM-44). Its Raft configuration decides who is a
     * learner, because the v2 store can list one as a voter.
     */
    public static EtcdMembers of(RaftSnapshot snapshot) throws IOException {
        var result = empty();
        var raft = snapshot.getMetadata().getConfState();
        JsonNode root =
                JSON.reader().at("/Root/Children/0").readTree(snapshot.getData().newInput());
        for (var node : root.at("/Children/removed_members/Children").properties()) {
            result.table.remove(Long.parseUnsignedLong(node.getKey(), 16));
        }
        for (var node : root.at("/Children/members/Children").properties()) {
            long id = Long.parseUnsignedLong(node.getKey(), 16);
            var attributes = node.getValue().at("/Children/attributes/Value").asText("{}");
            var raftAttributes = MemberJson.attributes(
                    node.getValue().at("/Children/raftAttributes/Value").asText());
            boolean learner = raft.getLearnersList().contains(id);
            if (learner && !raftAttributes.getIsLearner()) result.updatedLearners.add(id);
            result.table.put(MemberJson.attributes(attributes)
                    .setID(id)
                    .addAllPeerURLs(raftAttributes.getPeerURLsList())
                    .setIsLearner(learner)
                    .build());
        }
        if (!result.membership().voters().equals(Set.copyOf(raft.getVotersList()))
                || !result.membership().learners().equals(Set.copyOf(raft.getLearnersList()))) {
            throw new IllegalArgumentException("the v2 store and the Raft configuration have different members");
        }
        return result;
    }

    /**
     * Applies a conf change or the attributes of a member, and ignores other entries.
     *
     * @param stored the members in the bbolt file. They tell the outcome of two changes that depend on etcd's flags or
     *     release: the addition of a second learner, and the promotion of a learner whose peer URLs were updated.
     */
    public void apply(Entry entry, EtcdMembers stored) throws IOException {
        if (isRejectedPromotion(entry, stored)) return;
        var bytes = entry.payload().bytes();
        try {
            if (entry.type() == Entry.Type.CONF_CHANGE) apply(ConfChanges.parse(bytes), stored);
            else if (bytes.length > 0) applyCommand(bytes);
        } catch (RequestException rejected) {
            // etcd has rejected the entry too, and so it has no effect.
        }
    }

    private void apply(ConfChange change, EtcdMembers stored) {
        long id = change.getNodeId();
        boolean accepted = stored.table.find(id) != null || stored.table.wasRemoved(id);
        new ConfChangeEvaluator(table, accepted ? Integer.MAX_VALUE : 1)
                .evaluateManual(change)
                .run();
        if (change.getType() == ConfChange.Type.UpdateNode
                && membership().learners().contains(id)) {
            updatedLearners.add(id);
        }
    }

    /** Returns whether the next entry is a promotion that etcd rejects, although actd would apply it. */
    public boolean isRejectedPromotion(Entry entry, EtcdMembers stored) {
        if (entry.type() != Entry.Type.CONF_CHANGE) return false;
        var change = ConfChanges.parse(entry.payload().bytes());
        long id = change.getNodeId();
        return change.getType() == ConfChange.Type.AddNode && updatedLearners.contains(id) && !stored.hasRaftVoter(id);
    }

    /** Reads the Raft configuration of a bbolt file, which etcd 3.5 does keep right. etcd 3.4 has none. */
    private boolean hasRaftVoter(long id) {
        var confState = records.get(Bucket.META, ClusterTable.CONF_STATE);
        return confState != null && MemberJson.voters(confState).contains(id);
    }

    private void applyCommand(byte[] bytes) throws IOException {
        var v2 = V2Entry.parse(bytes);
        var command = v2 == null ? InternalRaftRequest.parseFrom(bytes) : v2.toV3();
        if (command != null && command.hasClusterMemberAttrSet()) {
            table.put(new ClusterCommands.SetAttributes(command.getClusterMemberAttrSet()).updatedMember(table));
        }
    }

    /** Returns the members in ascending order of their unsigned IDs. */
    public List<Member> all() {
        return table.all();
    }

    /** Returns the voters and learners as Raft sees them. */
    public Membership membership() {
        return table.membership();
    }

    /** Writes the records of the members and of the removed members, and the Raft configuration if it is known. */
    public void writeTo(RevisionRecords.BucketWriter store) {
        for (var bucket : List.of(Bucket.MEMBERS, Bucket.MEMBERS_REMOVED, Bucket.META)) {
            records.forEach(bucket, (key, value) -> store.put(bucket, key, value));
        }
    }
}
