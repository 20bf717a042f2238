package io.actd.statemachine;

import static io.actd.statemachine.StateMachineFixture.command;
import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.kv.Put;
import io.actd.statemachine.lease.LeaseGrant;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.snapshot.BoltSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What the state machine does when an extension is missing, or breaks its rules. */
class StateExtensionTest {
    /** Has one record. */
    private static final class Marker implements StateExtension {
        @Override
        public NamedBucket bucket() {
            return new NamedBucket(Bucket.EXTENSION_11, "marker", NamedBucket.Content.DATA, "the marker");
        }

        @Override
        public Table load(Source source) {
            return new Table() {
                @Override
                public void beforeFlush() {
                    source.backend().put(Bucket.EXTENSION_11, new byte[] {1}, new byte[] {2});
                }
            };
        }
    }

    /** Runs the effect of another command, but drops its declaration of writes. */
    private record Undeclared(Command hidden) implements StateExtension, Command.Internal {
        @Override
        public Command decode(InternalRaftRequest entry) {
            return this;
        }

        @Override
        public Message request() {
            return hidden.request();
        }

        @Override
        public Effect evaluate(State state, Permissions caller) {
            return hidden.evaluate(state, caller)::apply;
        }
    }

    private static void assertFails(Class<? extends Throwable> type, String text, Executable action) {
        var message = assertThrows(type, action).getMessage();
        assertTrue(message.contains(text), message);
    }

    @Test
    void recordsOfMissingExtension_storeIsRefused() {
        var environment = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
        var backend = new BufferedBackend(new MemoryBackend(), environment.failpoints());
        backend.put(Bucket.EXTENSION_11, new byte[] {1}, new byte[] {2});
        var options = StateMachineFixture.OPTIONS;
        assertFails(
                IllegalStateException.class,
                "records in bucket 11",
                () -> StateMachine.open(backend, environment, options, StateMachineFixture.HEADERS));
        StateMachine.open(backend, environment, options.with(List.of(new Marker())), StateMachineFixture.HEADERS)
                .close();
    }

    @Test
    void recordsOfMissingExtension_snapshotFileIsRefused(@TempDir Path dir) throws IOException {
        var file = dir.resolve("snapshot.db");
        try (var machine = new StateMachineFixture(new Marker());
                var out = Files.newOutputStream(file)) {
            machine.apply(command()
                    .setClusterVersionSet(
                            ClusterVersionSetRequest.newBuilder().setVer(ServerVersion.CURRENT.toString())));
            machine.flush();
            try (var snapshot = BoltSnapshot.of(machine.state())) {
                for (var chunk = snapshot.next(); chunk != null; chunk = snapshot.next()) out.write(chunk.bytes());
            }
        }
        try (var bolt = BoltFile.open(file)) {
            assertFails(
                    IOException.class,
                    "bucket \"marker\"",
                    () -> BoltSnapshot.withFeatureLevel(bolt, NamedBucket.ETCD, (bucket, key, value) -> {}));
            BoltSnapshot.withFeatureLevel(bolt, NamedBucket.all(List.of(new Marker())), (bucket, key, value) -> {});
        }
    }

    @Test
    void commandOrFieldOfMissingExtension_isNotApplied() {
        var quota = command().setQuotaSet(QuotaSetRequest.getDefaultInstance());
        var withId = command().setPut(put("k", "v")).setClientRequestId(bytes("id"));
        for (var entry : List.of(quota, withId)) {
            try (var machine = new StateMachineFixture()) {
                assertFails(IllegalStateException.class, "does not know", () -> machine.apply(entry));
                assertEquals(0, machine.state().appliedIndex());
            }
        }
    }

    @Test
    void effectWithUndeclaredPutOrLease_violatesAnInvariant() {
        var grant = LeaseGrantRequest.newBuilder().setID(1).setTTL(60).build();
        for (var hidden :
                List.of(new Put(put("k", "v").build(), PutOptions.getDefaultInstance()), new LeaseGrant(grant))) {
            try (var machine = new StateMachineFixture(new Undeclared(hidden))) {
                var entry = command().setQuotaSet(QuotaSetRequest.getDefaultInstance());
                assertFails(Throwable.class, "effect-declares-its-writes", () -> machine.apply(entry));
            }
        }
    }
}
