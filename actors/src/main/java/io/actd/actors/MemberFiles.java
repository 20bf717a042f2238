package io.actd.actors;

import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.bootstrap.StartRejectedException;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalMetadata;
import io.actd.persistence.wal.WalOptions;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.LogRollbackException;
import io.actd.raft.Payload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.statemachine.range.ResponseHeaders;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * The open files of a member.
 *
 * @param disk the identity of its disk
 * @param wal the recovered WAL
 * @param machine the state machine
 * @param stores the directories of its store and of received snapshots
 * @param storeName the directory of the store in use
 */
public record MemberFiles(DiskIdentity disk, Wal wal, StateMachine machine, StoreDirectories stores, String storeName) {
    private static final long FIRST_TERM = 1;

    /**
     * Opens the files, or creates them for a new member; blocking I/O. On failure it closes what it has opened, because
     * the process may retry, and the WAL and the store are locked while they are open.
     */
    public static MemberFiles open(
            MemberConfig config, MemberDependencies dependencies, Executor background, ResponseHeaders headers) {
        var environment = dependencies.environment();
        var options = new WalOptions(
                        dependencies.storage().walSegmentBytes(), config.maxWals(), dependencies.metrics(), background)
                .forVolume(environment.disk().totalBytes(config.walDir()));
        var disk = environment.disk();
        var snapDir = config.dataDir().resolve("member").resolve("snap");
        UncheckedIo.run("cannot create " + snapDir, () -> disk.createDirectories(snapDir));
        boolean restart = Wal.exists(disk, config.walDir());
        if (restart && config.start() != MemberConfig.Start.FORCE_NEW_CLUSTER) requireIdentity(disk, config.walDir());
        var identity = DiskIdentity.of(environment, config.walDir());
        var wal = restart ? Wal.open(environment, config.walDir(), options) : createLog(config, environment, options);
        StateMachine state = null;
        try {
            if (!restart) identity = identity.withLog(config.clusterId(), environment, config.walDir());
            var stores = new StoreDirectories(dependencies.storage().engine(), environment, snapDir);
            boolean forced = restart && config.start() == MemberConfig.Start.FORCE_NEW_CLUSTER;
            var store = new StoreOpener(config, dependencies, stores, wal.recovered(), headers, forced).open();
            state = store.state();
            if (forced) {
                identity = forceNewCluster(config, environment, identity, wal, state);
                wal.close();
                wal = Wal.open(environment, config.walDir(), options);
            } else {
                MarkerFile.FORCED.delete(environment, config.dataDir());
            }
            return new MemberFiles(identity, wal, state, stores, store.name());
        } catch (Throwable failure) {
            try (var openLog = wal;
                    var openStore = state) {
                throw failure;
            }
        }
    }

    /**
     * Removes all other members, and returns the disk's identity in the new incarnation.
     *
     * @throws StartRejectedException if the flag may be left over from a recovery, after which the cluster has grown
     */
    private static DiskIdentity forceNewCluster(
            MemberConfig config, Environment environment, DiskIdentity identity, Wal wal, StateMachine state) {
        var self = config.self();
        var alone = Incarnation.forced(
                environment.random().nextLong(), environment.clock().epochMillis());
        var force = ForceNewCluster.of(self.getID(), wal.recovered(), state, alone.sinceMillis());
        if (force.hasPeers()
                && MarkerFile.FORCED.read(environment.disk(), config.dataDir()).isPresent()) {
            throw new StartRejectedException(new Stop(
                    Stop.Cause.REJECTED,
                    "remove --force-new-cluster: the last start had it too, and it would split off the members that"
                            + " were added since. If the quorum is lost again, start this member once without the"
                            + " flag, and then with it"));
        }
        // The new incarnation is written first: after a crash here the old peers are ignored, and the next start
        // resumes.
        var forced = identity.withIncarnation(alone, environment, config.walDir());
        force.write(wal);
        var members = new MarkerFile.Members(self.getName(), Map.of(self.getName(), self.getPeerURLsList()));
        MarkerFile.FORCED.write(environment, config.dataDir(), members);
        return forced;
    }

    /**
     * Checks that a member with peers still has its identity file. Only the identity file has the incarnation. A member
     * that made up a new one would be rejected by its peers forever.
     *
     * @throws LogRollbackException if the file is missing
     */
    private static void requireIdentity(Disk disk, Path walDir) {
        var file = DiskIdentity.file(walDir);
        if (disk.exists(file)) return;
        var log = Wal.read(disk, walDir);
        var members = log.snapshot().membership();
        long changes = log.entries().stream()
                .filter(entry -> entry.type() == Entry.Type.CONF_CHANGE)
                .count();
        boolean alone = members.voters().size() + members.learners().size() + changes == 1;
        if (!alone) throw new LogRollbackException(file + " is missing");
    }

    /**
     * Durably creates the WAL of a new member. From then on each start is a restart. In a new cluster the WAL holds one
     * committed conf change per initial member, so that all start from the same entries (spec FM-20, FM-36). A joining
     * member gets all entries from the leader.
     */
    private static Wal createLog(MemberConfig config, Environment environment, WalOptions options) {
        var metadata = new WalMetadata(config.self().getID(), config.clusterId());
        if (config.start() == MemberConfig.Start.JOIN) {
            return Wal.create(environment, config.walDir(), metadata, options);
        }
        var entries = new ArrayList<Entry>();
        for (var member : config.initialMembers()) {
            var payload = Payload.of(ConfChanges.bootstrap(member));
            entries.add(new Entry(FIRST_TERM, entries.size() + 1, Entry.Type.CONF_CHANGE, payload));
        }
        var initial = new WalBatch(entries, new HardState(FIRST_TERM, 0, entries.size()), null, true);
        return Wal.create(environment, config.walDir(), metadata, options, initial);
    }

    /**
     * Flushes the applied state unless it is ahead of the WAL, then closes the store and the WAL; blocking I/O.
     *
     * @param persistedIndex that of the member's last {@code RaftStatus}
     */
    public void close(long persistedIndex) {
        try (wal;
                machine) {
            var state = machine.view();
            if (state.appliedIndex() <= persistedIndex && machine.flush()) {
                state.store().checkpoint().saveBeforeClose();
            }
        }
    }
}
