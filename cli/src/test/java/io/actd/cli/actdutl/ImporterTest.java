package io.actd.cli.actdutl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.Extensions;
import io.actd.extensions.api.restore.DataDirBuilder;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.ResponseHeader;
import io.actd.statemachine.StateMachine;
import io.actd.testkit.OldEtcd;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Imports directories that etcd 3.4.23 and 3.5.16 have written. {@code testing/old-etcd-fixtures} describes their
 * histories.
 */
class ImporterTest {
    @TempDir
    Path directory;

    /** etcd#19557. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "3.4-no-snapshot", "3.4-early-snapshot", "3.4-late-snapshot",
                "3.5-no-snapshot", "3.5-early-snapshot", "3.5-late-snapshot"
            })
    void clusterGrownWithLearners_keepsItsVoters(String fixture) throws IOException {
        assertImports(
                fixture,
                "m0 voter [http://127.0.0.1:23800]",
                "m1 voter [http://127.0.0.1:23801]",
                "m2 voter [http://127.0.0.1:23802, http://127.0.0.1:23807]",
                "m3 learner [http://127.0.0.1:23803, http://127.0.0.1:23808]");
    }

    /** etcd#20967. A restored member has no name until it has run. */
    @ParameterizedTest
    @CsvSource({"3.4-restored-unused,''", "3.4-restored-used,m4"})
    void memberRestoredByEtcdctl34_hasNoMembersOfTheOldCluster(String fixture, String name) throws IOException {
        assertImports(fixture, name + " voter [http://127.0.0.1:23804]");
    }

    @Test
    void raftSnapshotIsCorruptOrMissing_nothingIsWritten() throws IOException {
        var etcd = OldEtcd.unpack("3.5-early-snapshot", directory.resolve("etcd"));
        var snapshot = etcd.resolve("member/snap")
                .toFile()
                .listFiles((parent, name) -> name.endsWith(".snap"))[0]
                .toPath();
        var bytes = Files.readAllBytes(snapshot);
        bytes[bytes.length / 2] ^= 1;
        Files.write(snapshot, bytes);
        assertRefused(etcd, snapshot + ": its checksum does not match");
        Files.delete(snapshot);
        assertRefused(etcd, snapshot + " is missing");
    }

    private void assertRefused(Path etcd, String reason) {
        var failure = assertThrows(IOException.class, () -> new Importer(etcd, null)
                .writeTo(directory.resolve("actd"), members -> {}, warning -> {}));
        assertTrue(failure.getMessage().contains(reason), failure::getMessage);
        assertEquals(List.of("etcd"), List.of(directory.toFile().list()));
    }

    private void assertImports(String fixture, String... expected) throws IOException {
        var target = directory.resolve("new/actd");
        var announced = new ArrayList<Member>();
        new Importer(OldEtcd.unpack(fixture, directory.resolve("etcd")), null)
                .writeTo(
                        target,
                        members -> {
                            assertFalse(Files.exists(target.getParent()));
                            announced.addAll(members);
                        },
                        Assertions::fail);
        assertEquals(
                List.of(expected),
                announced.stream().map(ImporterTest::describe).sorted().toList());

        var imported = new StoppedMember(target, null);
        var log = imported.readWal();
        var original = StoppedMember.readWal(directory.resolve("etcd/member/wal"));
        assertTrue(log.hardState().currentTerm() > original.hardState().currentTerm() + 1000, "etcd may have run on");
        var environment = DataDirBuilder.ENVIRONMENT;
        var backend = new BufferedBackend(imported.open(log), environment.failpoints());
        try (var state = StateMachine.open(
                backend,
                environment,
                StateMachine.Options.DEFAULTS.with(Extensions.state()),
                revision -> ResponseHeader.getDefaultInstance())) {
            assertEquals(state.snapshotMetadata(), log.snapshot());
            assertTrue(state.view().appliedTerm() > 0, "the last applied entry has no term");
            log.entries().forEach(state::apply);
            assertEquals(announced, state.view().members().all());
        }
    }

    private static String describe(Member member) {
        return member.getName() + (member.getIsLearner() ? " learner " : " voter ") + member.getPeerURLsList();
    }
}
