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
import io.actd.protocol.extension.CheckProtectedRequest;
import io.actd.protocol.extension.CheckProtectedResponse;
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
                new Key("p/cluster/shop/nodes/pekko://shop@b:1", UUID, LEASE, "Pekko cluster"),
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
                .requireBoundedWork(machine.state().current(), Operations.root(machine.state())));
        assertTrue(refusal.getMessage().contains(reason), refusal.getMessage());
        assertEquals(refusal.toFailure(), Operations.read(machine.state(), new UndoPreview(undoLast(), 0)));
    }

    private void assertAccepted() {
        new Undo(undoLast()).requireBoundedWork(machine.state().current(), Operations.root(machine.state()));
        ok(UndoResponse.class, Operations.read(machine.state(), new UndoPreview(undoLast(), 0)));
    }

    @ParameterizedTest
    @MethodSource("protectedKeys")
    void protectedKey_isNeitherDeletedNorRestoredUnlessTheUndoIsInTheLog(Key key) {
        machine.grant(LEASE, 60);
        machine.put("p/journal/a\0highest", FIRST);
        machine.put(put("p/cluster/shop/nodes/pekko://shop@a:1", UUID).setLease(LEASE));
        machine.put(key.name.equals("work/last") ? "work/items/" + FIRST : "work/last", "1");
        machine.put(put(key.name, key.value).setLease(key.lease));
        assertRefused(key.reason);
        machine.put("other", "");
        assertAccepted();
        machine.delete(delete(key.name));
        assertRefused(key.reason);
        assertTrue(check(key).getReason().contains(key.reason));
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

    private CheckProtectedResponse check(Key... keys) {
        var request = CheckProtectedRequest.newBuilder();
        for (var key : keys) {
            request.addKvsBuilder()
                    .setKey(bytes(key.name))
                    .setValue(bytes(key.value))
                    .setLease(key.lease);
        }
        return ok(CheckProtectedResponse.class, Operations.read(machine.state(), new CheckProtected(request.build())));
    }

    static Stream<Key> ordinaryKeys() {
        return Stream.of(
                new Key("builds/last", "1", 0, ""),
                new Key("infra/cluster/prod/id", UUID, 0, ""),
                new Key("infra/cluster/prod/nodes/a", UUID, LEASE, ""),
                new Key("maps/projection/web/epsg", "3857", 0, ""),
                new Key("shop/items/0000000000000042", "a lamp", 0, ""),
                new Key("papers/journal-id/nature", "0028-0836", 0, ""),
                new Key("app/state/user\0profile", "", 0, ""),
                new Key("diary/journal/ann\0monday", "", 0, ""),
                new Key("dhcp/lease/10.0.0.1", UUID, LEASE, ""));
    }

    @ParameterizedTest
    @MethodSource("ordinaryKeys")
    void keyThatOnlyHasASimilarName_canBeUndoneAndImported(Key key) {
        machine.grant(LEASE, 60);
        for (var neighbor : List.of("maps/journal/today", "maps/state/a", "builds/items/x", "shop/last")) {
            machine.put(neighbor, "7");
        }
        machine.put(put(key.name, key.value).setLease(key.lease));
        assertAccepted();
        machine.delete(delete(key.name));
        assertAccepted();
        assertEquals("", check(key).getReason());
    }

    @Test
    void queueThatIsDeletedWhole_isItsOwnEvidence() {
        var item = new Key("work/items/" + FIRST, "", 0, "");
        var counter = new Key("work/last", "1", 0, "");
        assertEquals(bytes(item.name), check(item, counter).getKey());

        machine.put(item.name, item.value);
        machine.put(counter.name, counter.value);
        machine.delete(delete("work/").setRangeEnd(bytes("work0")));
        assertRefused("queue");
    }

    @Test
    void importWithoutLeases_cannotOverwriteALock() {
        machine.grant(LEASE, 60);
        machine.put(put("mutex/7ab", "").setLease(LEASE));
        assertTrue(check(new Key("mutex/7ab", "", 0, "")).getReason().contains("lock"));
    }

    @Test
    void previewWithMoreChangesThanItsLimit_showsTheDeletesFirst() {
        for (var key : List.of("a", "b", "c")) machine.put(key, "");
        long revision = machine.state().store().revision();
        machine.delete(delete("a").setRangeEnd(bytes("d")));
        for (var key : List.of("y", "z")) machine.put(key, "");

        var request = undoLast().toBuilder().setToRevision(revision).setLimit(3).build();
        var preview = ok(UndoResponse.class, Operations.read(machine.state(), new UndoPreview(request, 0)));
        assertEquals(
                List.of("DELETE y", "DELETE z", "PUT a"),
                preview.getEventsList().stream()
                        .map(event ->
                                event.getType() + " " + event.getKv().getKey().toStringUtf8())
                        .toList());
    }
}
