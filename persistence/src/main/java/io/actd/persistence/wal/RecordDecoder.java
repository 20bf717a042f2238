package io.actd.persistence.wal;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.persistence.wal.SegmentReader.ReadResult.Valid;
import io.actd.protocol.wal.HardStateRecord;
import io.actd.protocol.wal.LogEntry;
import io.actd.protocol.wal.SnapshotMarkRecord;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Membership;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.TreeSet;

/** Decodes the data of WAL records, and throws {@link CorruptWalException} if it is invalid. */
final class RecordDecoder {
    private RecordDecoder() {}

    static HardState state(Path segment, Valid record) throws IOException {
        var message = message(segment, record, HardStateRecord.parser());
        if (message.getTerm() == 0) throw corruption(segment, record, "hard state without term");
        if (message.getTerm() < 0 || message.getCommit() < 0) {
            throw corruption(segment, record, "hard state with a term or index out of range");
        }
        return new HardState(message.getTerm(), message.getVote(), message.getCommit());
    }

    static SnapshotMetadata snapshot(Path segment, Valid record) throws IOException {
        var message = message(segment, record, SnapshotMarkRecord.parser());
        var conf = message.getConfState();
        if (conf.getVotersOutgoingCount() + conf.getLearnersNextCount() > 0) {
            throw corruption(segment, record, "snapshot record within a joint configuration, which is not supported");
        }
        if (message.getTerm() < 0 || message.getIndex() < 0) {
            throw corruption(segment, record, "snapshot record with a term or index out of range");
        }
        var voters = new TreeSet<>(conf.getVotersList());
        var learners = new TreeSet<>(conf.getLearnersList());
        if (!Collections.disjoint(voters, learners)) throw corruption(segment, record, "a member is voter and learner");
        return new SnapshotMetadata(message.getIndex(), message.getTerm(), Membership.of(voters, learners));
    }

    @SuppressWarnings("ReferenceEquality")
    static Entry entry(Path segment, Valid record) throws IOException {
        var message = message(segment, record, LogEntry.parser());
        int type = message.getType().getNumber();
        long term = message.getTerm();
        long index = message.getIndex();
        var payload = message.hasData() ? Payload.of(message.getData().toByteArray()) : Payload.EMPTY;
        if (term <= 0 || index <= 0) throw corruption(segment, record, "entry without term or index");
        if (type != 0 && type != 1) throw corruption(segment, record, "entry type " + type + " is not supported");
        // A bit flip in the record type can turn a hard state into a conf change without data.
        if (type == 1 && payload == Payload.EMPTY) throw corruption(segment, record, "conf change without data");
        return new Entry(term, index, type == 0 ? Entry.Type.NORMAL : Entry.Type.CONF_CHANGE, payload);
    }

    static <M extends Message> M message(Path segment, Valid record, Parser<M> parser) throws IOException {
        M message;
        try {
            var input = UnsafeByteOperations.unsafeWrap(record.data()).newCodedInput();
            input.enableAliasing(true); // so that the payload of an entry is copied only once
            message = parser.parseFrom(input);
        } catch (InvalidProtocolBufferException e) {
            throw corruption(segment, record, "record of type " + record.type() + " does not parse: " + e.getMessage());
        }
        if (!message.getUnknownFields().asMap().isEmpty()) {
            throw corruption(segment, record, "record of type " + record.type() + " has an unknown field");
        }
        return message;
    }

    static CorruptWalException corruption(Path segment, Valid record, String reason) {
        return new CorruptWalException(segment, record.offset(), reason);
    }
}
