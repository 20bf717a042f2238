package io.actd.akka;

import akka.actor.ActorSystem;
import akka.util.Version;

/** Refuses the versions of Akka that actd cannot work with. It replaces the class of {@code actd-pekko}. */
public final class VersionCheck {
    private static final String OLDEST_AKKA = "2.6.21";

    private VersionCheck() {}

    /** Throws an {@link IllegalStateException} if no part of this module works with the version. */
    static void requireSupported(ActorSystem system) {
        var version = system.settings().ConfigVersion();
        if (new Version(version).compareTo(new Version(OLDEST_AKKA)) < 0) {
            throw new IllegalStateException(
                    "actd-akka requires Akka " + OLDEST_AKKA + ", but the class path has Akka " + version);
        }
    }

    /** Called by the journal and the snapshot store, which have no further requirement under Akka. */
    public static void requirePluginSupported(ActorSystem system, String plugin) {}
}
