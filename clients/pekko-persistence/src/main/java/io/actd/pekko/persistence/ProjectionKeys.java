package io.actd.pekko.persistence;

import io.actd.pekko.ActdStore;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** The keys of all workers of a projection, as listed in the package's documentation. */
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
        return prefix + "projection/" + name + "/";
    }

    String statusPrefix() {
        return prefix + "projection-status/" + name + "/";
    }

    String paused() {
        return prefix + "projection-paused/" + name;
    }
}
