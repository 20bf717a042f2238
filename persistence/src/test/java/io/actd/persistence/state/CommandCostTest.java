package io.actd.persistence.state;

import static io.actd.persistence.state.StateMachineFixture.command;
import static io.actd.persistence.state.TestRequests.delete;
import static io.actd.persistence.state.TestRequests.op;
import static io.actd.persistence.state.TestRequests.put;
import static io.actd.persistence.state.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.persistence.operation.Operation;
import io.actd.persistence.operation.Operation.Work;
import io.actd.persistence.state.kv.DeleteRange;
import io.actd.persistence.state.kv.Put;
import io.actd.persistence.state.kv.Txn;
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
        assertEquals(cost(new Put(first.build())), cost(new Put(again.build())));
        assertEquals(cost(new Put(first.build())), cost(new Txn(txn(op(again)).build())));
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
