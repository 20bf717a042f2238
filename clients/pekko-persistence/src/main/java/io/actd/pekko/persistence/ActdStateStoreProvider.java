package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import io.actd.pekko.ActdStore;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.javadsl.DurableStateStore;

/** Keeps durable state in the store: {@code pekko.persistence.state.plugin = actd.state}. */
public final class ActdStateStoreProvider implements DurableStateStoreProvider {
    private final StateStore store;

    /** Called by Pekko. */
    public ActdStateStoreProvider(ExtendedActorSystem system, Config config, String pluginId) {
        this.store = new StateStore(system, ActdStore.forPlugin(system, pluginId, config.atPath(pluginId)));
    }

    @Override
    public org.apache.pekko.persistence.state.scaladsl.DurableStateStore<Object> scaladslDurableStateStore() {
        return new ScalaStateStore(store);
    }

    @Override
    public DurableStateStore<Object> javadslDurableStateStore() {
        return store;
    }
}
