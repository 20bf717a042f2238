package io.actd.statemachine.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.fuzzing.FuzzTarget;
import io.actd.protocol.wal.RaftSnapshot;
import io.actd.raft.Membership;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/** An input is the v2 store of a Raft snapshot whose configuration has the voter a1 and the learner b2. */
class EtcdMembersFuzzTest extends FuzzTarget {
    @Override
    protected List<byte[]> seeds() {
        return texts("""
                {"Root":{"Children":{"0":{"Children":{"removed_members":{"Children":{"c3":{}}},"members":{"Children":{
                "a1":{"Children":{"attributes":{"Value":"{\\"name\\":\\"m\\"}"},"raftAttributes":{"Value":"{\\"peerURLs\\":[\\"u\\"]}"}}},
                "b2":{"Children":{"raftAttributes":{"Value":"{\\"isLearner\\":true}"}}}}}}}}}}""");
    }

    @Override
    protected boolean accepts(byte[] input) {
        var snapshot = RaftSnapshot.newBuilder().setData(ByteString.copyFrom(input));
        snapshot.getMetadataBuilder().getConfStateBuilder().addVoters(0xa1).addLearners(0xb2);
        try {
            assertEquals(
                    Membership.of(Set.of(0xa1L), Set.of(0xb2L)),
                    EtcdMembers.of(snapshot.build()).membership());
            return true;
        } catch (IOException | IllegalArgumentException rejected) {
            return false;
        }
    }
}
