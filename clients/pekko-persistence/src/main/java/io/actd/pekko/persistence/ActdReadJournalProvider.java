package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import io.actd.pekko.ActdStore;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.ReadJournalProvider;

/** The plugin {@code actd.query}, for Pekko Persistence Query. */
public final class ActdReadJournalProvider implements ReadJournalProvider {
    private final ActdReadJournal journal;

    /** Called by Pekko. */
    public ActdReadJournalProvider(ExtendedActorSystem system, Config config, String pluginId) {
        var shared = ActdStore.forPlugin(system, pluginId, config.atPath(pluginId));
        shared.shutDownOnRestore();
        var adapters = Persistence.get(system).adaptersFor(config.getString("write-plugin"), config);
        this.journal = new ActdReadJournal(system, shared, adapters);
    }

    @Override
    public ScalaReadJournal scaladslReadJournal() {
        return new ScalaReadJournal(journal);
    }

    @Override
    public ActdReadJournal javadslReadJournal() {
        return journal;
    }
}
