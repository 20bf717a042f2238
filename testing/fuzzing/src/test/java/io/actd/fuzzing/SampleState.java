package io.actd.fuzzing;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.google.protobuf.TextFormat;
import io.actd.extensions.Extensions;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.protocol.Outcome;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.ResponseHeader;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.statemachine.ApplyResult;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.List;
import java.util.Random;

/**
 * A state machine in memory with members, history, a lease, a quota, and authentication with the users root and
 * {@code a}.
 */
public final class SampleState {
    static final long MILLIS = 1_700_000_000_000L;

    private static final List<Payload> COMMANDS = """
        cluster_version_set { ver: '%s' }
        managed_update { enable { voters: 3 voter_grace_millis: 1000 replica_grace_millis: 1000 } }
        lease_grant { ID: 3 TTL: 60 }
        put { key: 'a' value: 'a' }
        put { key: 'a/1' value: 'b' lease: 3 }
        txn { success { request_put { key: 'a' value: 'b' } } success { request_put { key: 'b' } } }
        delete_range { key: 'b' }
        compaction { revision: 2 }
        quota_set { quota { prefix: 'a/' max_keys: 3 } }
        auth_role_add { name: 'a' }
        auth_role_grant_permission { name: 'a' perm { permType: READWRITE key: 'a' range_end: 'b' } }
        auth_user_add { name: 'a' options { no_password: true } }
        auth_user_grant_role { user: 'a' role: 'a' }
        auth_user_add { name: 'root' options { no_password: true } }
        auth_user_grant_role { user: 'root' role: 'root' }
        auth_enable {}
        """.formatted(ServerVersion.CURRENT)
            .lines()
            .map(SampleState::command)
            .toList();

    private SampleState() {}

    public static Environment environment() {
        return new Environment(
                Clock.system(), new SimulatedDisk(), new Random(1), new Failpoints(), MemoryBudgets.ofHeap(64 << 20));
    }

    public static StateMachine open(Backend backend) {
        var environment = environment();
        return StateMachine.open(
                new BufferedBackend(backend, environment.failpoints()),
                environment,
                StateMachine.Options.DEFAULTS.with(Extensions.state()),
                revision -> ResponseHeader.newBuilder().setRevision(revision).build());
    }

    /** Fills an empty backend. */
    public static StateMachine create(Backend backend) {
        var state = open(backend);
        for (long id = 1; id <= 3; id++) {
            var member = Member.newBuilder()
                    .setID(id)
                    .setName(id == 3 ? "a" : "m" + id)
                    .addPeerURLs("http://a:" + id)
                    .setIsLearner(id == 3);
            state.apply(new Entry(1, id, Entry.Type.CONF_CHANGE, Payload.of(ConfChanges.bootstrap(member.build()))));
        }
        for (var command : COMMANDS) {
            var outcome = apply(state, command).outcome();
            assertInstanceOf(Outcome.Success.class, outcome, outcome::toString);
        }
        flush(state);
        return state;
    }

    static ApplyResult apply(StateMachine state, Payload command) {
        return state.apply(new Entry(1, state.view().appliedIndex() + 1, Entry.Type.NORMAL, command));
    }

    /** Also removes the compacted records. */
    public static void flush(StateMachine state) {
        state.flush();
        for (var run = state.view().store().compactor().nextRunnable();
                run != null;
                run = state.view().store().compactor().nextRunnable()) {
            while (run.step(100)) {}
        }
    }

    private static Payload command(String text) {
        var entry = InternalRaftRequest.newBuilder()
                .setHeader(CommandPayload.internalHeader(1))
                .setUnixMillis(MILLIS);
        assertDoesNotThrow(() -> TextFormat.merge(text, entry));
        return Payload.of(entry.build().toByteArray());
    }
}
