package io.actd.extensions.standby;

import static io.actd.extensions.standby.Updates.apply;
import static io.actd.extensions.standby.Updates.delete;
import static io.actd.extensions.standby.Updates.parse;
import static io.actd.extensions.standby.Updates.put;
import static io.actd.extensions.standby.Updates.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.fuzzing.FuzzTarget;
import io.actd.fuzzing.SampleState;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.statemachine.StateView;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Whatever a source sends, applying it stops no member, and a member that restarts after each entry agrees with one
 * that keeps running. An input is a sequence of length-delimited updates.
 */
class StandbyUpdateFuzzTest extends FuzzTarget {
    private static final int MAX_UPDATES = 16;

    @Override
    protected int slowMutations() {
        return 500;
    }

    @Override
    protected List<byte[]> seeds() throws IOException {
        var fragment = records(7, put(8, 0, "a", 5), put(8, 1, "c", 1));
        fragment.getRecordsBuilder().setFragment(true);
        var rest = records(7, delete(8, 2, "c"));
        rest.getRecordsBuilder().setAfterKey(fragment.getRecords().getRecords(1).getKey());
        var following = List.of(
                parse("state { phase: SEEDING }"),
                parse(
                        "epoch: 1 users { enabled: true revision: 4 users { name: 'root' roles: 'root' } roles { name: 'a' } }"),
                parse("epoch: 1 leases { alive { key: 1 value: 10 } alive { key: 2 value: 10 } }"),
                records(1, put(3, 2, "a", 1), put(5, 0, "b", 0), delete(6, 0, "x")),
                parse("compact_revision: 7"),
                parse("epoch: 1 state { phase: FOLLOWING }"),
                fragment,
                rest,
                parse("epoch: 2 leases { ended: [1, 5] }"));
        return List.of(
                encode(following, "epoch: 2 state { phase: FINISHED } bump_revision: 9"),
                encode(
                        following,
                        "epoch: 2 state { phase: FENCING }",
                        "epoch: 3 state { phase: PROMOTED promoted_revision: 8 }",
                        "epoch: 4 leases { ended: 5 }",
                        "epoch: 4 state { phase: FINISHED }"));
    }

    private static byte[] encode(List<StandbyUpdate.Builder> first, String... more) throws IOException {
        var out = new ByteArrayOutputStream();
        for (var update : first) update.build().writeDelimitedTo(out);
        for (var text : more) parse(text).build().writeDelimitedTo(out);
        return out.toByteArray();
    }

    @Override
    protected boolean accepts(byte[] input) {
        var backend = new MemoryBackend();
        var running = SampleState.open(new MemoryBackend());
        var restarted = SampleState.open(backend);
        var in = new ByteArrayInputStream(input);
        boolean accepted = true;
        for (int i = 0; i < MAX_UPDATES && in.available() > 0; i++) {
            StandbyUpdate update;
            try {
                update = StandbyUpdate.parseDelimitedFrom(in);
            } catch (IOException malformed) {
                return false;
            }
            var error = apply(running, update.toBuilder());
            assertEquals(error, apply(restarted, update.toBuilder()));
            accepted &= error == null;
            SampleState.flush(restarted);
            restarted.close();
            backend.reopen();
            restarted = SampleState.open(backend);
            assertEquals(contents(running.view()), contents(restarted.view()));
        }
        return accepted;
    }

    @Test
    void keyNamesALeaseThatIsGrantedLater_restartChangesNothing() throws IOException {
        var seeded = List.of(parse("state { phase: SEEDING }"), records(1, put(2, 0, "a", 7)));

        assertTrue(accepts(
                encode(seeded, "epoch: 1 leases { alive { key: 7 value: 10 } }", "epoch: 1 leases { ended: 7 }")));
    }

    private static List<Object> contents(StateView state) {
        var store = state.store();
        return List.of(
                store.hashKv(0),
                store.keyCount(),
                store.count(KeyRange.ofPrefix(ByteString.EMPTY)),
                state.leases().all(),
                List.copyOf(state.auth().userNames()),
                StandbyTable.of(state.current()).state());
    }
}
