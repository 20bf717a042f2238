package io.actd.pekko.persistence;

import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.javadsl.DurableStateStore;

/** Keeps durable state in the store: {@code pekko.persistence.state.plugin = actd.state}. */
public final class ActdStateStoreProvider implements DurableStateStoreProvider {
    private final StateStore store;

    /** Called by Pekko. */
    public ActdStateStoreProvider(ExtendedActorSystem system) {
        this.store = new StateStore(system);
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
