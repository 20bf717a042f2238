package io.actd.extensions.standby;

import com.google.common.collect.ContiguousSet;
import com.google.common.collect.FluentIterable;
import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.State;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The replicated phase of a standby, and the fragments of a revision that has not arrived completely. */
final class StandbyTable implements Table {
    static final Bucket BUCKET = Bucket.EXTENSION_15;

    /** The key of the state. The key of a fragment is its number, from 0. */
    static final byte[] STATE = RecordCodec.utf8("state");

    private final BufferedBackend backend;
    private volatile StandbyState state;

    private volatile Runnable listener = () -> {};

    // Writer thread only.
    private int fragments;
    private ByteString lastFragmentKey = ByteString.EMPTY;

    StandbyTable(BufferedBackend backend) {
        this.backend = backend;
        this.state = parse(backend.get(BUCKET, STATE));
        while (backend.get(BUCKET, RecordCodec.uint64(fragments)) != null) fragments++;
        if (fragments > 0) {
            lastFragmentKey = fragment(fragments - 1).getRecordsList().getLast().getKey();
        }
    }

    static StandbyTable of(State state) {
        return state.table(StandbyTable.class);
    }

    static StandbyState parse(byte @Nullable [] record) {
        return record == null
                ? StandbyState.getDefaultInstance()
                : RecordCodec.parse(StandbyState.parser(), record, BUCKET);
    }

    /** Returns the phases that may follow a phase. No way leads back from one that accepts writes. */
    static Set<Phase> successors(Phase phase) {
        return switch (phase) {
            case NONE, CLEARING -> Set.of(Phase.SEEDING);
            case SEEDING -> Set.of(Phase.FOLLOWING, Phase.CLEARING);
            case FOLLOWING -> Set.of(Phase.STOPPED, Phase.CLEARING, Phase.FENCING, Phase.ABORTING, Phase.FINISHED);
            case STOPPED -> Set.of(Phase.CLEARING, Phase.FINISHED);
            case FENCING -> Set.of(Phase.PROMOTED, Phase.ABORTING, Phase.FINISHED);
            case ABORTING -> Set.of(Phase.FOLLOWING, Phase.FENCING, Phase.ABORTING, Phase.FINISHED);
            case PROMOTED -> Set.of(Phase.FINISHED);
            case FINISHED, UNRECOGNIZED -> Set.of();
        };
    }

    static boolean acceptsWrites(Phase phase) {
        return phase == Phase.NONE || phase == Phase.PROMOTED || phase == Phase.FINISHED;
    }

    /** Returns whether the leader watches the source in this phase. */
    static boolean follows(Phase phase) {
        return phase == Phase.FOLLOWING || phase == Phase.FENCING || phase == Phase.ABORTING;
    }

    static String name(Phase phase) {
        return phase.name().toLowerCase(Locale.ROOT);
    }

    StandbyState state() {
        return state;
    }

    void setState(StandbyState next) {
        backend.put(BUCKET, STATE, next.toByteArray());
        state = next;
    }

    /** Sets what runs on the writer's thread after each {@link Update}. It must not block. */
    void setListener(Runnable onUpdate) {
        listener = onUpdate;
    }

    void onUpdated() {
        listener.run();
    }

    @Override
    public boolean keepsAlive(LeaseTable.LeaseInfo lease) {
        return state.getPhase() != Phase.NONE && state.getPhase() != Phase.FINISHED && LeaseState.isHeld(lease);
    }

    /** Returns the key of the last record of the fragments; empty if there are none. */
    ByteString lastFragmentKey() {
        return lastFragmentKey;
    }

    void addFragment(StandbyUpdate.Records records) {
        backend.put(BUCKET, RecordCodec.uint64(fragments++), records.toByteArray());
        lastFragmentKey = records.getRecordsList().getLast().getKey();
    }

    /** Returns the records of all fragments, of which it reads one at a time. */
    Iterable<StandbyUpdate.Record> fragmentRecords() {
        if (fragments == 0) return List.of();
        return FluentIterable.from(ContiguousSet.closedOpen(0, fragments))
                .transformAndConcat(number -> fragment(number).getRecordsList());
    }

    void deleteFragments() {
        while (fragments > 0) backend.delete(BUCKET, RecordCodec.uint64(--fragments));
        lastFragmentKey = ByteString.EMPTY;
    }

    private StandbyUpdate.Records fragment(int number) {
        var record = Objects.requireNonNull(backend.get(BUCKET, RecordCodec.uint64(number)));
        return RecordCodec.parse(StandbyUpdate.Records.parser(), record, BUCKET);
    }
}
