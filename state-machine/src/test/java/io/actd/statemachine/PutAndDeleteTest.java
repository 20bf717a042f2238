package io.actd.statemachine;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.everything;
import static io.actd.statemachine.TestRequests.get;
import static io.actd.statemachine.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Revisions, puts and deletes (spec store.md). */
class PutAndDeleteTest {
    private final StateMachineFixture machine = new StateMachineFixture();

    @AfterEach
    void close() {
        machine.close();
    }

    private KeyValue keyValue(String key) {
        return machine.range(get(key)).getKvs(0);
    }

    @Test
    void firstChange_isRevision2() { // spec R-1, H-1, H-2
        assertEquals(1, machine.range(get("a")).getHeader().getRevision());
        var header = machine.put("a", "1").getHeader();
        assertEquals(StateMachineFixture.HEADERS.at(2), header);
    }

    @Test
    void putOfTheSameValue_isAChange() { // spec
        machine.put("a", "1");
        machine.put("a", "1");
        var keyValue = keyValue("a");
        assertEquals(2, keyValue.getCreateRevision());
        assertEquals(3, keyValue.getModRevision());
        assertEquals(2, keyValue.getVersion());
    }

    @Test
    void putAfterDelete_startsANewGeneration() { // spec R-6
        machine.put("a", "1");
        machine.put("a", "2");
        machine.delete(delete("a"));
        machine.put("a", "3");
        var keyValue = keyValue("a");
        assertEquals(5, keyValue.getCreateRevision());
        assertEquals(5, keyValue.getModRevision());
        assertEquals(1, keyValue.getVersion());
    }

    @Test
    void prevKv_isThePreviousKeyValue() { // spec P-4
        assertFalse(machine.put(put("a", "1").setPrevKv(true)).hasPrevKv());
        var before = keyValue("a");
        assertEquals(before, machine.put(put("a", "2").setPrevKv(true)).getPrevKv());
        assertFalse(machine.put("a", "3").hasPrevKv());
    }

    @Test
    void ignoreValue_keepsTheValue() { // spec P-5
        var keep = put("a", "").setIgnoreValue(true);
        assertEquals(EtcdError.KEY_NOT_FOUND, errorOf(machine.apply(command().setPut(keep))));
        assertEquals(1, machine.state().store().revision(), "O-4: a rejected put has no revision");
        machine.put("a", "1");
        machine.put(keep);
        assertEquals("1", keyValue("a").getValue().toStringUtf8());
        assertEquals(2, keyValue("a").getVersion());
        assertEquals(3, keyValue("a").getModRevision());
    }

    @Test
    void ignoreLease_keepsTheLease() { // spec P-6, P-7
        machine.grant(11, 60);
        machine.put(put("a", "1").setLease(11));
        machine.put(put("a", "2").setIgnoreLease(true));
        assertEquals(11, keyValue("a").getLease());
        machine.put(put("a", "").setIgnoreLease(true).setIgnoreValue(true));
        assertEquals("2", keyValue("a").getValue().toStringUtf8());
        assertEquals(
                List.of(bytes("a")), StateMachineFixture.keysOf(machine.state().leases(), 11));
    }

    @Test
    void put_checksTheLeaseBeforeTheKey() { // spec P-2, P-7
        var put = put("a", "").setLease(404).setIgnoreValue(true);
        assertEquals(EtcdError.LEASE_NOT_FOUND, errorOf(machine.apply(command().setPut(put))));
    }

    @Test
    void put_emitsOneEvent() { // spec W-11
        var applied = machine.apply(command().setPut(put("a", "1")));
        var events = applied.events();
        assertNotNull(events);
        assertEquals(2, events.revision());
        assertEquals(List.of(Event.newBuilder().setKv(keyValue("a")).build()), events.events());
    }

    @Test
    void deleteRange_deletesAllKeysAtOneRevision() { // spec D-1, D-2, R-2
        machine.put("a", "1");
        machine.put("b", "2");
        machine.put("c", "3");
        var keyValues = machine.range(everything()).getKvsList();
        var applied = machine.apply(command().setDeleteRange(delete("a", "c").setPrevKv(true)));
        var response = StateMachineFixture.ok(DeleteRangeResponse.class, applied);
        assertEquals(2, response.getDeleted());
        assertEquals(5, response.getHeader().getRevision());
        assertEquals(keyValues.subList(0, 2), response.getPrevKvsList());
        var events = applied.events();
        assertNotNull(events);
        assertEquals(2, events.events().size());
        var first = events.events().get(0);
        assertEquals(Event.EventType.DELETE, first.getType());
        assertEquals(KeyValue.newBuilder().setKey(bytes("a")).setModRevision(5).build(), first.getKv());
        assertEquals(1, machine.range(everything()).getCount());
    }

    @Test
    void deleteRange_hasNoLimit() { // spec D-5
        for (int i = 0; i < 20_000; i++) machine.put("k" + i, "v");
        var response = StateMachineFixture.ok(
                DeleteRangeResponse.class, machine.apply(command().setDeleteRange(delete("k", "l"))));
        assertEquals(20_000, response.getDeleted());
        assertEquals(0, machine.range(everything()).getCount());
    }

    @Test
    void deletingNothing_isNoChange() { // spec D-3, R-3
        machine.put("a", "1");
        var applied = machine.apply(command().setDeleteRange(delete("b").setPrevKv(true)));
        assertNull(applied.events());
        var response = StateMachineFixture.ok(DeleteRangeResponse.class, applied);
        assertEquals(0, response.getDeleted());
        assertEquals(2, response.getHeader().getRevision());
        assertEquals(0, machine.delete(delete("z", "a")).getDeleted(), "K-3: reversed range");
    }

    @Test
    void openEndedDelete_deletesAllGreaterKeys() { // spec store.md, K-1
        machine.put("a", "1");
        machine.put("b", "2");
        machine.put("c", "3");
        assertEquals(
                2,
                machine.delete(delete("b").setRangeEnd(TestRequests.OPEN_END)).getDeleted());
        assertEquals(
                1,
                machine.delete(delete("\0").setRangeEnd(TestRequests.OPEN_END)).getDeleted());
    }

    @Test
    void keys_sortAsUnsignedBytes() { // spec store.md
        machine.put(put("", "high").setKey(ByteString.copyFrom(new byte[] {(byte) 0xff})));
        machine.put("a", "low");
        assertEquals("low", machine.range(everything()).getKvs(0).getValue().toStringUtf8());
    }
}
