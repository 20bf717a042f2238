package io.actd.extensions.timetravel;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.ok;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.RequestException;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.testkit.Operations;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ProtectedKeyTest {
    private static final long LEASE = 0x7ab;
    private static final String UUID = "01234567-0123-0123-0123-0123456789ab";
    private static final String FIRST = "0000000000000001";

    @AutoClose
    private final StateMachineFixture machine = new StateMachineFixture(new TimeTravelExtension());

    record Key(String name, String value, long lease, String reason) {
        @Override
        public String toString() {
            return name.replace('\0', ' ');
        }
    }

    static Stream<Key> protectedKeys() {
        return Stream.of(
                new Key("pekko/journal/a\0event/" + FIRST, "", 0, "journal"),
                new Key("/apps/shop-journal/a\0highest", FIRST, 0, "journal"),
                new Key("journal-tag/t\0a\0" + FIRST, "", 0, "journal"),
                new Key("p/journal-id/a", "", 0, "journal"),
                new Key("p/snapshot/a\0" + FIRST, "", 0, "journal"),
                new Key("p/state-tag/t\0a", "", 0, "journal"),
                new Key("p/state/a", "\2" + "\0".repeat(32), 0, "durable state"),
                new Key("p/projection/total/t", "4096", 0, "Pekko projection"),
                new Key("p/projection/total/slices-0000-0511", "42:7:cart|1", 0, "Pekko projection"),
                new Key("p/snapshot-chunk/a\0" + FIRST + "/u/0", "", 0, "journal"),
                new Key("p/cluster/shop/id", UUID, 0, "Pekko cluster"),
                new Key("p/cluster/shop/nodes/n", "", LEASE, "Pekko cluster"),
                new Key("p/lease/singleton", "owner\n" + UUID, LEASE, "lock"),
                new Key("mutex/7ab", "", LEASE, "lock"),
                new Key("leader/7ab-12", "me", LEASE, "election"),
                new Key("work/items/" + FIRST, "", 0, "queue"),
                new Key("work/claims/" + FIRST, "", LEASE, "queue"),
                new Key("work/last", "1", 0, "queue"));
    }

    /** Returns the undo of the last revision. */
    private UndoRequest undoLast() {
        long revision = machine.state().store().revision();
        return UndoRequest.newBuilder()
                .setKey(bytes("\0"))
                .setRangeEnd(bytes("\0"))
                .setToRevision(revision - 1)
                .setUnchangedSince(revision)
                .build();
    }

    private void assertRefused(String reason) {
        var refusal = assertThrows(RequestException.class, () -> new Undo(undoLast())
                .requireBoundedWork(machine.state().current()));
        assertTrue(refusal.getMessage().contains(reason), refusal.getMessage());
        assertEquals(refusal.toFailure(), Operations.read(machine.state(), new UndoPreview(undoLast(), 0)));
    }

    private void assertAccepted() {
        new Undo(undoLast()).requireBoundedWork(machine.state().current());
        ok(UndoResponse.class, Operations.read(machine.state(), new UndoPreview(undoLast(), 0)));
    }

    @ParameterizedTest
    @MethodSource("protectedKeys")
    void protectedKey_isNeitherDeletedNorRestoredUnlessTheUndoIsInTheLog(Key key) {
        machine.grant(LEASE, 60);
        machine.put(put(key.name, key.value).setLease(key.lease));
        assertRefused(key.reason);
        machine.put("other", "");
        assertAccepted();
        machine.delete(delete(key.name));
        assertRefused(key.reason);
        assertEquals(
                1,
                ok(UndoResponse.class, machine.apply(command().setUndo(undoLast())))
                        .getCreated());
    }

    @Test
    void coordinationOfKubernetes_isRestoredOnlyIfItIsMissing() {
        for (var key : List.of("/registry/leases/kube-system/scheduler", "/k/ranges/serviceips", "compact_rev_key")) {
            machine.put(key, "k8s\0a");
            machine.put(key, "k8s\0b");
            assertRefused("Kubernetes");
            machine.delete(delete(key));
            assertAccepted();
        }
    }

    @Test
    void similarKeysAndExpiredLocks_doNotStopAnUndo() {
        machine.grant(LEASE, 60);
        for (var key : List.of(
                "journal/today",
                "terraform/state/a",
                "map/projection/a/b",
                "users/7ac",
                "name/last",
                "shop/items/8f3a5c7e9b1d2f40",
                "/registry/configmaps/leases/a")) {
            machine.put(put(key, "k8s\0").setLease(LEASE));
            assertAccepted();
        }
        machine.put(put("mutex/7ab", "").setLease(LEASE));
        machine.revoke(LEASE);
        assertAccepted();
    }
}
