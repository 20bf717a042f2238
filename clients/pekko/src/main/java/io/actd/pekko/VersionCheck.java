package io.actd.pekko;

import org.apache.pekko.actor.ActorSystem;

/** Refuses the versions of Pekko that actd cannot work with. {@code actd-akka} replaces this class. */
public final class VersionCheck {
    private VersionCheck() {}

    /** Throws an {@link IllegalStateException} if no part of this module works with the version. */
    static void requireSupported(ActorSystem system) {
        var version = system.settings().ConfigVersion();
        if (version.startsWith("1.0.")) {
            throw new IllegalStateException(
                    "actd-pekko requires Apache Pekko 1.1 or newer, but the class path has Pekko " + version);
        }
    }

    /**
     * Called by the journal and the snapshot store, whose methods have other return types in Pekko 2.
     *
     * @throws IllegalStateException unless the version of Pekko is 1.x
     */
    public static void requirePluginSupported(ActorSystem system, String plugin) {
        var version = system.settings().ConfigVersion();
        if (!version.startsWith("1.")) {
            throw new IllegalStateException(
                    plugin + " requires Apache Pekko 1.x, but the class path has Pekko " + version);
        }
    }
}
