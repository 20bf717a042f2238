package io.actd.pekko.persistence;

import org.apache.pekko.actor.ClassicActorSystemProvider;

/** Finds the plugins of this module that entities use unless they name others. */
final class DefaultPlugins {
    private DefaultPlugins() {}

    static String journal(ClassicActorSystemProvider system) {
        return find(system, "journal", ActdJournal.class, "actd.journal");
    }

    static String snapshotStore(ClassicActorSystemProvider system, String otherwise) {
        return find(system, "snapshot-store", ActdSnapshotStore.class, otherwise);
    }

    static String stateStore(ClassicActorSystemProvider system, String otherwise) {
        return find(system, "state", ActdStateStoreProvider.class, otherwise);
    }

    private static String find(ClassicActorSystemProvider system, String kind, Class<?> type, String otherwise) {
        var config = system.classicSystem().settings().config();
        var id = config.getString("pekko.persistence." + kind + ".plugin");
        return !id.isEmpty() && config.getString(id + ".class").equals(type.getName()) ? id : otherwise;
    }
}
