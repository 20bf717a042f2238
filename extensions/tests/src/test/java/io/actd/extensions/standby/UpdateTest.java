package io.actd.extensions.standby;

import static io.actd.extensions.standby.Updates.apply;
import static io.actd.extensions.standby.Updates.parse;
import static io.actd.extensions.standby.Updates.put;
import static io.actd.extensions.standby.Updates.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.TextFormat;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.statemachine.StateMachine;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules by which the log of a standby accepts an entry. Each test begins in the phase FOLLOWING, in epoch 2. */
class UpdateTest {
    private final Environment environment =
            new Environment(Clock.system(), new SimulatedDisk(), new Random(1), new Failpoints());
    private final StateMachine machine = StateMachine.open(
            new BufferedBackend(new MemoryBackend(), environment.failpoints()),
            environment,
            StateMachine.Options.DEFAULTS.with(List.of(new StandbyExtension())),
            revision -> ResponseHeader.getDefaultInstance());

    @BeforeEach
    void follow() {
        accept("state { phase: SEEDING }", "epoch: 1 state { phase: FOLLOWING }");
        assertNull(apply(machine, records(1, put(2, 0, "a", 7))));
    }

    private void accept(String... updates) {
        for (var update : updates) assertNull(apply(machine, parse(update)), update);
    }

    private void reject(String update) {
        assertEquals(EtcdError.STANDBY_CHANGED, apply(machine, parse(update)), update);
    }

    private void promote() {
        accept("epoch: 2 state { phase: FENCING }", "epoch: 3 state { phase: PROMOTED promoted_revision: 2 }");
    }

    @Test
    void repeatedOrSkippedRevision_isRejected() {
        assertEquals(EtcdError.STANDBY_CHANGED, apply(machine, records(1, put(2, 0, "a", 0))));
        assertEquals(EtcdError.STANDBY_CHANGED, apply(machine, records(3, put(4, 0, "a", 0))));
        assertEquals(EtcdError.INVALID_REQUEST, apply(machine, records(2, put(4, 0, "a", 0))));
    }

    @Test
    void fragmentsOfARevision_becomeVisibleTogetherAndOnlyWithoutAGap() {
        var first = records(2, put(3, 0, "b", 0));
        first.getRecordsBuilder().setFragment(true);
        assertNull(apply(machine, first));
        assertNull(apply(machine, first)); // a new leader begins again
        assertEquals(1, machine.view().store().keyCount());
        var last = records(2, put(3, 2, "c", 0));
        last.getRecordsBuilder().setAfterKey(put(3, 1, "lost", 0).getKey());
        assertEquals(EtcdError.STANDBY_CHANGED, apply(machine, last));
        last.getRecordsBuilder().setAfterKey(first.getRecords().getRecords(0).getKey());
        assertNull(apply(machine, last));
        assertEquals(3, machine.view().store().space().recordCount());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put { key: 'a' }",
                "txn { success { request_put { key: 'a' } } }",
                "lease_revoke { ID: 7 }",
                "compaction { revision: 2 }",
                "auth_role_add { name: 'a' }"
            })
    void commandOfAMember_isRejectedUntilTheTakeover(String text) throws IOException {
        var command = TextFormat.parse(text, InternalRaftRequest.class).toBuilder();
        assertEquals(EtcdError.STANDBY_READ_ONLY, apply(machine, command));
        promote();
        assertNull(apply(machine, command));
    }

    @Test
    void promotionOfAnAbortedTakeover_isRejectedDuringTheNextOne() {
        accept(
                "epoch: 2 state { phase: FENCING }",
                "epoch: 3 state { phase: ABORTING }",
                "epoch: 4 state { phase: FENCING }");
        reject("epoch: 3 state { phase: PROMOTED promoted_revision: 2 }");
        reject("epoch: 5 state { phase: PROMOTED promoted_revision: 3 }");
    }

    @Test
    void promotedCluster_neitherAbortsNorCopies() {
        promote();
        reject("epoch: 4 state { phase: ABORTING }");
        reject("epoch: 4 state { phase: CLEARING }");
        reject("epoch: 4 users {}");
        assertEquals(EtcdError.STANDBY_CHANGED, apply(machine, records(2, put(3, 0, "a", 0))));
    }

    @Test
    void copiedLease_isKeptAliveWhileItLivesOnTheSource() {
        accept("epoch: 2 leases { ended: 7 }"); // its key has not been deleted yet
        promote();
        assertTrue(machine.view().keepsAlive(7));
        accept("epoch: 4 leases { ended: 7 }");
        assertFalse(machine.view().keepsAlive(7));
        accept("epoch: 4 leases { alive { key: 7 value: 5 } alive { key: 8 value: 5 } }");
        assertTrue(machine.view().keepsAlive(7));
        assertFalse(machine.view().leases().exists(8));
        accept("epoch: 4 state { phase: FINISHED }");
        assertFalse(machine.view().keepsAlive(7));
    }
}
