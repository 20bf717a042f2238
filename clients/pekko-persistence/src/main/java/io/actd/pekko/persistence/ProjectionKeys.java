package io.actd.pekko.persistence;

import io.actd.pekko.ActdStore;
import io.actd.protocol.PluginKeys;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** The keys of all workers of a projection, in the layout of {@code PluginKeys}. */
record ProjectionKeys(String prefix, String name) {
    ProjectionKeys {
        checkName(name);
    }

    static ProjectionKeys of(ClassicActorSystemProvider system, String name) {
        return new ProjectionKeys(ActdStore.get(system).prefix(), name);
    }

    static void checkName(String name) {
        if (name.contains("/")) {
            throw new IllegalArgumentException("the name of a projection must not contain a slash: " + name);
        }
    }

    String offsetPrefix() {
        return prefix + PluginKeys.PROJECTION + name + "/";
    }

    String statusPrefix() {
        return prefix + PluginKeys.PROJECTION_STATUS + name + "/";
    }

    String paused() {
        return prefix + PluginKeys.PROJECTION_PAUSED + name;
    }

    /** The key of a {@code ProjectionId} follows it, also in a projection by slices. */
    String pausedWorkerPrefix() {
        return paused() + "/";
    }
}
