package io.actd.persistence.state.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.EmptyBackend;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.RevisionRecords;
import io.actd.protocol.RequestException;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.wal.ConfChange;
import io.actd.protocol.wal.RaftSnapshot;
import io.actd.raft.Entry;
import io.actd.raft.Membership;
import java.io.IOException;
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

    private EtcdMembers(BufferedBackend records) {
        this.records = records;
        this.table = ClusterTable.load(records, ServerVersion.CURRENT);
    }

    /** Returns the state before the first entry, which has no members. */
    public static EtcdMembers empty() {
        return new EtcdMembers(newBuffer());
    }

    /** Returns the members that a bbolt file has in its buckets {@code members} and {@code members_removed}. */
    public static EtcdMembers of(BoltFile file) throws IOException {
        var records = newBuffer();
        file.read("members", (key, value) -> records.put(Bucket.MEMBERS, key, value));
        file.read("members_removed", (key, value) -> records.put(Bucket.MEMBERS_REMOVED, key, value));
        return new EtcdMembers(records);
    }

    /**
     * Returns the members in the v2 store of a Raft snapshot (spec FM-44). Its Raft configuration decides who is a
     * learner, because etcd 3.4 and 3.5 store a learner as a voter once its peer URLs are updated.
     */
    public static EtcdMembers of(RaftSnapshot snapshot) throws IOException {
        var result = empty();
        var raft = snapshot.getMetadata().getConfState();
        JsonNode root =
                JSON.reader().at("/Root/Children/0").readTree(snapshot.getData().newInput());
        for (var node : root.at("/Children/removed_members/Children").properties())
            result.table.remove(Long.parseUnsignedLong(node.getKey(), 16));
        for (var node : root.at("/Children/members/Children").properties()) {
            long id = Long.parseUnsignedLong(node.getKey(), 16);
            var attributes = node.getValue().at("/Children/attributes/Value").asText("{}");
            var raftAttributes =
                    node.getValue().at("/Children/raftAttributes/Value").asText();
            result.table.put(MemberJson.attributes(attributes).toBuilder()
                    .setID(id)
                    .addAllPeerURLs(MemberJson.peerUrls(raftAttributes))
                    .setIsLearner(raft.getLearnersList().contains(id))
                    .build());
        }
        if (!result.membership().voters().equals(Set.copyOf(raft.getVotersList()))
                || !result.membership().learners().equals(Set.copyOf(raft.getLearnersList())))
            throw new IllegalArgumentException("the v2 store and the Raft configuration have different members");
        return result;
    }

    private static BufferedBackend newBuffer() {
        return new BufferedBackend(new EmptyBackend(), new Failpoints());
    }

    /**
     * Applies a conf change or the attributes of a member, and ignores other entries.
     *
     * @param stored the members in the bbolt file. The log does not have etcd's limit on the number of learners, so a
     *     second learner is accepted only if that file has or had it.
     */
    public void apply(Entry entry, EtcdMembers stored) throws IOException {
        var bytes = entry.payload().bytes();
        try {
            if (entry.type() == Entry.Type.CONF_CHANGE) apply(ConfChanges.parse(bytes), stored.table);
            else if (bytes.length > 0) applyCommand(bytes);
        } catch (RequestException rejected) {
            // etcd has rejected the entry too, and so it has no effect.
        }
    }

    private void apply(ConfChange change, ClusterTable stored) {
        boolean accepted = stored.find(change.getNodeId()) != null || stored.wasRemoved(change.getNodeId());
        new ConfChangeEvaluator(table, accepted ? Integer.MAX_VALUE : 1)
                .evaluateManual(change)
                .run();
    }

    private void applyCommand(byte[] bytes) throws IOException {
        var v2 = V2Entry.parse(bytes);
        var command = v2 == null ? InternalRaftRequest.parseFrom(bytes) : v2.toV3();
        if (command != null && command.hasClusterMemberAttrSet())
            table.put(new ClusterCommands.SetAttributes(command.getClusterMemberAttrSet()).updatedMember(table));
    }

    /** Returns the members in ascending order of their unsigned IDs. */
    public List<Member> all() {
        return table.all();
    }

    /** Returns the voters and learners. */
    public Membership membership() {
        return table.membership();
    }

    /** Writes the records of the members and of the removed members, and the Raft configuration if it is known. */
    public void writeTo(RevisionRecords.BucketWriter store) {
        for (var bucket : List.of(Bucket.MEMBERS, Bucket.MEMBERS_REMOVED, Bucket.META))
            records.forEach(bucket, (key, value) -> store.put(bucket, key, value));
    }
}
