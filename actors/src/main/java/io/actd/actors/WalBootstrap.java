package io.actd.actors;

import io.actd.actors.member.MemberConfig;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalMetadata;
import io.actd.persistence.wal.WalOptions;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Payload;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.ArrayList;

/**
 * Creates the WAL of a new member. In a new cluster it holds one committed conf change per initial member, so that
 * every member starts from the same entries (spec FM-20, FM-36). A joining member gets all entries from the leader.
 */
final class WalBootstrap {
    private static final long FIRST_TERM = 1;

    private WalBootstrap() {}

    /**
     * Creates the WAL durably, with its initial entries. From then on each start is a restart. If the process crashes
     * earlier, there is no WAL, and the next start is a first start again.
     */
    static Wal createLog(MemberConfig config, Environment environment, WalOptions options) {
        var metadata = new WalMetadata(config.self().getID(), config.clusterId());
        return config.start() == MemberConfig.Start.JOIN
                ? Wal.create(environment, config.walDir(), metadata, options)
                : Wal.create(environment, config.walDir(), metadata, options, initialEntries(config));
    }

    private static WalBatch initialEntries(MemberConfig config) {
        var entries = new ArrayList<Entry>();
        for (var member : config.initialMembers()) {
            var payload = Payload.of(ConfChanges.bootstrap(member));
            entries.add(new Entry(FIRST_TERM, entries.size() + 1, Entry.Type.CONF_CHANGE, payload));
        }
        var committed = new HardState(FIRST_TERM, 0, entries.size());
        return new WalBatch(entries, committed, null, true);
    }
}
