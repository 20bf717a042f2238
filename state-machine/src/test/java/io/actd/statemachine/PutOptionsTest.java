package io.actd.statemachine;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.StateMachineFixture.errorOf;
import static io.actd.statemachine.TestRequests.absent;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.everything;
import static io.actd.statemachine.TestRequests.get;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.statemachine.lease.LeaseChange;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Operation;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Puts with a TTL or a sequential key. */
class PutOptionsTest {
    private final StateMachineFixture machine = new StateMachineFixture();

    @AfterEach
    void close() {
        machine.close();
    }

    private static InternalRaftRequest.Builder withTtl(long leaseId) {
        return command().setPutOptions(PutOptions.newBuilder().setTtlSeconds(30).setLeaseId(leaseId));
    }

    private static InternalRaftRequest.Builder sequential() {
        return command().setPutOptions(PutOptions.newBuilder().setSequential(true));
    }

    private List<Long> leases() {
        return machine.state().leases().all().stream()
                .map(LeaseTable.LeaseInfo::leaseId)
                .toList();
    }

    private List<String> keys() {
        return machine.range(everything()).getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8())
                .toList();
    }

    @Test
    void putWithTtl_grantsLeaseWhoseExpiryDeletesTheKey() {
        var applied = machine.apply(withTtl(7).setPut(put("a", "1")));
        assertEquals(List.of(new LeaseChange.Granted(7, 30, 7, 0)), applied.leaseChanges());
        assertEquals(7, machine.range(get("a")).getKvs(0).getLease());

        var expired = machine.apply(StateMachineFixture.revokeCommand(7).addLeaseGrantIds(7));
        assertEquals(List.of(new LeaseChange.Revoked(7)), expired.leaseChanges());
        assertEquals(List.of(), keys());
    }

    @Test
    void keyRewrittenAfterRestart_keepsOnlyItsNewLease() {
        machine.apply(withTtl(7).setPut(put("a", "1")));
        machine.reopen();
        var applied = machine.apply(withTtl(8).setPut(put("a", "2")));
        assertEquals(List.of(new LeaseChange.Granted(8, 30, 8, 0), new LeaseChange.Revoked(7)), applied.leaseChanges());
        machine.crash();
        assertEquals(List.of(8L), leases());
        assertEquals(EtcdError.LEASE_NOT_FOUND, errorOf(machine.apply(StateMachineFixture.revokeCommand(7))));
        assertEquals(List.of("a"), keys());
    }

    @Test
    void implicitLease_endsWithItsLastKey() {
        machine.apply(withTtl(7).setTxn(txn(op(put("a", "1")), op(txn(op(put("b", "1")))))));
        machine.put("a", "permanent");
        machine.txn(txn(op(delete("b")), op(put("c", "1").setLease(7))));
        machine.put(put("c", "2").setIgnoreLease(true));
        assertEquals(List.of(7L), leases());
        machine.delete(delete("c"));
        assertEquals(List.of(), leases());
    }

    @Test
    void grantedLeaseWithIdOfItsRequest_outlivesItsKeys() {
        var version = ClusterVersionSetRequest.newBuilder().setVer(ServerVersion.CURRENT.toString());
        long id = machine.apply(command().setClusterVersionSet(version)).requestId() + 1;
        machine.grant(id, 30);
        machine.put(put("a", "1").setLease(id));
        machine.delete(delete("a"));
        assertEquals(List.of(id), leases());
    }

    @Test
    void nothingPut_grantsNoLease() {
        machine.put("a", "1");
        var notTaken = machine.apply(withTtl(7).setTxn(txn(op(put("a", "2"))).addCompare(absent("a"))));
        var failed = machine.apply(withTtl(8).setPut(put("b", "").setIgnoreValue(true)));
        assertEquals(EtcdError.KEY_NOT_FOUND, errorOf(failed));
        assertEquals(List.of(), notTaken.leaseChanges());
        assertEquals(List.of(), failed.leaseChanges());
        machine.reopen();
        assertEquals(List.of(), leases());
    }

    @Test
    void leaseIdInUse_changesNothing() {
        machine.grant(7, 60);
        assertEquals(EtcdError.LEASE_EXISTS, errorOf(machine.apply(withTtl(7).setPut(put("a", "1")))));
        assertEquals(List.of(), keys());
    }

    @Test
    void sequentialPuts_areNamedByRevisionAndPosition() {
        machine.apply(sequential().setPut(put("q/", "")));
        machine.apply(sequential().setTxn(txn(op(get("a")), op(put("q/", ""))).addFailure(op(put("q/", "")))));
        var nested = txn(op(put("q/", ""))).addFailure(op(put("q/", "")));
        machine.apply(sequential().setTxn(txn(op(nested), op(put("q/", "")))));
        assertEquals(
                List.of(
                        "q/0000000000000000002",
                        "q/0000000000000000003",
                        "q/0000000000000000004-00000",
                        "q/0000000000000000004-00002"),
                keys());
    }

    @Test
    void sequentialNameTaken_failsWithoutOverwriting() {
        machine.put("q/0000000000000000003", "by hand");
        assertEquals(
                EtcdError.SEQUENTIAL_KEY_EXISTS,
                errorOf(machine.apply(sequential().setPut(put("q/", "")))));
        assertEquals(
                EtcdError.SEQUENTIAL_KEY_EXISTS,
                errorOf(machine.apply(sequential().setTxn(txn(op(txn(op(put("q/", "")))))))));
        assertEquals(2, machine.state().store().revision());
    }

    @Test
    void sequentialKeyWithLease_isDeletedWithIt() {
        machine.grant(7, 60);
        machine.apply(sequential().setPut(put("q/", "").setLease(7)));
        assertEquals(List.of("q/0000000000000000002"), keys());
        machine.revoke(7);
        assertEquals(List.of(), keys());
    }

    @Test
    void costs_includeLeaseAndSuffix() {
        var plain = command().setPut(put("a", "1")).build();
        var leased = command().setPut(put("a", "1").setLease(7)).build();
        var expiring = withTtl(7).setPut(put("a", "1")).build();
        assertEquals(
                cost(leased).heapBytes() + LeaseTable.LEASE_COST.heapBytes(),
                cost(expiring).heapBytes());
        assertTrue(cost(expiring).spaceBytes() > cost(plain).spaceBytes());
        assertEquals(
                cost(plain).spaceBytes() + 19,
                cost(sequential().setPut(put("a", "1")).build()).spaceBytes());
        assertEquals(0, cost(withTtl(7).setTxn(txn(op(delete("a")))).build()).spaceBytes());
    }

    private Operation.Cost cost(InternalRaftRequest entry) {
        return Commands.decode(entry, List.of()).cost(machine.state().current());
    }
}
