package io.actd.statemachine;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.everything;
import static io.actd.statemachine.TestRequests.get;
import static io.actd.statemachine.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.LeaseCheckpoint;
import io.actd.protocol.api.LeaseCheckpointRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.lease.LeaseChange;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.lease.LeaseTable.LeaseInfo;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Leases as applied state (spec leases.md). */
class LeaseTest {
    private final StateMachineFixture machine = new StateMachineFixture();

    @AfterEach
    void close() {
        machine.close();
    }

    private LeaseTable leases() {
        return machine.state().leases();
    }

    private ApplyResult checkpoint(long leaseId, long remaining) {
        return machine.apply(command()
                .setLeaseCheckpoint(LeaseCheckpointRequest.newBuilder()
                        .addCheckpoints(
                                LeaseCheckpoint.newBuilder().setID(leaseId).setRemainingTTL(remaining))));
    }

    @Test
    void grant_returnsTheEffectiveTtl() { // spec L-1, L-2, L-3
        var applied = machine.apply(StateMachineFixture.grantCommand(11, 60));
        var response = StateMachineFixture.ok(LeaseGrantResponse.class, applied);
        assertEquals(11, response.getID());
        assertEquals(60, response.getTTL());
        assertEquals(StateMachineFixture.HEADERS.at(1), response.getHeader());
        assertEquals("", response.getError());
        assertNull(applied.events());
        assertEquals(List.of(new LeaseChange.Granted(11, 60, 0, 0)), applied.leaseChanges());
    }

    @Test
    void ttlBelowMinimum_isRaised() { // spec L-2
        assertEquals(2, machine.grant(1, 0).getTTL());
        assertEquals(2, machine.grant(2, -5).getTTL());
        assertEquals(2, machine.grant(3, 1).getTTL());
        assertEquals(9_000_000_000L, machine.grant(4, 9_000_000_000L).getTTL());
        assertEquals(
                EtcdError.LEASE_TTL_TOO_LARGE,
                errorOf(machine.apply(StateMachineFixture.grantCommand(5, 9_000_000_001L))));
    }

    @Test
    void grant_acceptsNegativeIdsAndRejectsUsedOnes() { // spec L-1; track record D7
        assertEquals(-3, machine.grant(-3, 10).getID());
        assertEquals(EtcdError.LEASE_EXISTS, errorOf(machine.apply(StateMachineFixture.grantCommand(-3, 10))));
        assertEquals(
                EtcdError.LEASE_TTL_TOO_LARGE,
                errorOf(machine.apply(StateMachineFixture.grantCommand(-3, Long.MAX_VALUE))),
                "too large comes first");
        assertEquals(EtcdError.LEASE_NOT_FOUND, errorOf(machine.apply(StateMachineFixture.grantCommand(0, 10))));
        machine.grant(4, 10);
        assertEquals(List.of(new LeaseInfo(-3, 10, 0, 0, 0), new LeaseInfo(4, 10, 0, 0, 0)), leases().all());
    }

    @Test
    void revoke_deletesKeysInOrderAtOneRevision() { // spec L-4, R-10
        machine.grant(11, 60);
        for (var key : List.of("c", "a", "b")) machine.put(put(key, "v").setLease(11));
        machine.put("d", "stays");
        var applied = machine.apply(StateMachineFixture.revokeCommand(11));
        var events = applied.events();
        assertNotNull(events);
        assertEquals(6, events.revision());
        assertEquals(
                List.of(bytes("a"), bytes("b"), bytes("c")),
                events.events().stream().map(event -> event.getKv().getKey()).toList());
        assertEquals(Event.EventType.DELETE, events.events().get(0).getType());
        assertEquals(List.of(new LeaseChange.Revoked(11)), applied.leaseChanges());
        assertEquals(1, machine.range(everything()).getCount());
        assertNull(leases().find(11));
    }

    @Test
    void revokeWithoutKeys_usesNoRevision() { // spec L-4, R-3; track record L3
        machine.grant(11, 60);
        assertEquals(1, machine.revoke(11).getHeader().getRevision());
        assertEquals(EtcdError.LEASE_NOT_FOUND, errorOf(machine.apply(StateMachineFixture.revokeCommand(11))));
    }

    @Test
    void key_belongsToTheLeaseOfItsLastPut() { // spec L-9, P-3, D-4, R-7
        machine.grant(11, 60);
        machine.grant(12, 60);
        machine.put(put("a", "1").setLease(11));
        assertEquals(11, machine.range(get("a")).getKvs(0).getLease());
        machine.put(put("a", "2").setLease(12));
        assertEquals(12, machine.range(get("a")).getKvs(0).getLease());
        assertEquals(List.of(), StateMachineFixture.keysOf(leases(), 11));
        assertEquals(List.of(bytes("a")), StateMachineFixture.keysOf(leases(), 12));
        machine.put("a", "3");
        assertEquals(List.of(), StateMachineFixture.keysOf(leases(), 12));
        assertEquals(0, machine.range(get("a")).getKvs(0).getLease());
        machine.put(put("a", "4").setLease(12));
        machine.delete(delete("a"));
        assertEquals(List.of(), StateMachineFixture.keysOf(leases(), 12));
        assertNotNull(leases().find(12), "the lease stays");
    }

    @Test
    void detachedKey_survivesRevoke() { // spec L-9
        machine.grant(11, 60);
        machine.put(put("a", "1").setLease(11));
        machine.put(put("b", "1").setLease(11));
        machine.put("a", "2");
        machine.revoke(11);
        assertEquals(1, machine.range(everything()).getCount());
    }

    @Test
    void checkpoint_persistsUntilCleared() { // spec L-7, FM-69
        machine.grant(11, 600);
        var applied = checkpoint(11, 400);
        assertEquals(
                List.of(new LeaseChange.Checkpointed(
                        new LeaseInfo(11, 600, 0, 0, 0), new LeaseInfo(11, 600, 400, 0, 0))),
                applied.leaseChanges());
        machine.reopen();
        assertEquals(new LeaseInfo(11, 600, 400, 0, 0), leases().find(11));
        checkpoint(11, 0);
        assertEquals(new LeaseInfo(11, 600, 0, 0, 0), leases().find(11));
        assertEquals(List.of(), checkpoint(404, 3).leaseChanges());
    }

    @Test
    void leasesAndAttachments_surviveARestart() { // spec L-18
        machine.grant(11, 60);
        machine.grant(-12, 70);
        machine.grant(13, 80);
        machine.revoke(13);
        machine.put(put("a", "1").setLease(11));
        machine.put(put("b", "1").setLease(-12));
        machine.put(put("b", "2").setLease(11));
        machine.put(put("c", "1").setLease(11));
        machine.put("c", "2");
        machine.reopen();
        assertEquals(List.of(new LeaseInfo(-12, 70, 0, 0, 0), new LeaseInfo(11, 60, 0, 0, 0)), leases().all());
        assertEquals(Set.of(bytes("a"), bytes("b")), Set.copyOf(StateMachineFixture.keysOf(leases(), 11)));
        assertEquals(List.of(), StateMachineFixture.keysOf(leases(), -12));
        assertEquals(List.of(), StateMachineFixture.keysOf(leases(), 404));
    }
}
