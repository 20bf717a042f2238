package io.actd.statemachine;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static io.actd.statemachine.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.statemachine.kv.DeleteRange;
import io.actd.statemachine.kv.Put;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.lease.LeaseRevoke;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Work;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Short requests that cause much work must not pass as small commands. */
class CommandCostTest {
    private final StateMachineFixture machine = new StateMachineFixture();

    @AfterEach
    void close() {
        machine.close();
    }

    private Operation.Cost cost(Operation command) {
        return command.cost(machine.state().current());
    }

    @Test
    void putThatKeepsItsValue_costsAsMuchAsTheFirst() {
        var first = put("k", "v".repeat(100_000));
        machine.put(first);
        var again = put("k", "").setIgnoreValue(true);
        assertEquals(
                cost(new Put(first.build(), PutOptions.getDefaultInstance())),
                cost(new Put(again.build(), PutOptions.getDefaultInstance())));
        assertEquals(
                cost(new Put(first.build(), PutOptions.getDefaultInstance())),
                cost(new Txn(txn(op(again)).build())));
    }

    @Test
    void revocation_takesLongOnlyForTheLeaseWithManyKeys() {
        var fill = txn();
        for (long lease = 1; lease <= 3; lease++) {
            machine.grant(lease, 60);
            for (int i = 0; i < (lease == 2 ? Command.MANY_KEYS : 1000); i++) {
                fill.addSuccess(op(put(lease + "/" + i, "").setLease(lease)));
            }
        }
        machine.txn(fill);
        for (long lease = 0; lease <= 4; lease++) {
            var revoke =
                    new LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
            assertEquals(lease == 2 ? Work.PAGE : Work.LOOKUP, cost(revoke).work(), "lease " + lease);
        }
    }

    @Test
    void deletesOverManyKeys_takeLongEvenIfThoseAreDeleted() {
        var fill = txn();
        for (int i = 0; i < 2500; i++) fill.addSuccess(op(put("a" + i, ""))).addSuccess(op(put("b" + i, "")));
        machine.txn(fill);
        machine.txn(txn(op(delete("a", "c"))));
        var half = delete("a", "b");
        assertEquals(Work.LOOKUP, cost(new DeleteRange(half.build())).work());
        assertEquals(Work.PAGE, cost(new DeleteRange(delete("a", "c").build())).work());
        assertEquals(Work.LOOKUP, cost(new Txn(txn(op(half)).build())).work());
        assertEquals(
                Work.PAGE,
                cost(new Txn(txn(op(half), op(txn(op(half)))).build())).work());
    }
}
