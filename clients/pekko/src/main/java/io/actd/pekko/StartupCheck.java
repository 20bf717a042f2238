package io.actd.pekko;

import java.util.regex.Pattern;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * Fails the start of an actor system that could not use the store.
 *
 * <ul>
 *   <li>An unsupported version of Pekko causes an {@link IllegalStateException}. Otherwise a linkage error would stop the
 *     application later: in Pekko 2, the methods of journals and snapshot stores have other return types.
 *   <li>An invalid setting causes a {@link com.typesafe.config.ConfigException}. Otherwise it would be noticed only
 *     when the first plugin needs the store, and would fail only the actor of that plugin.
 * </ul>
 */
public final class StartupCheck extends AbstractExtensionId<Extension> {
    private static final Pattern SUPPORTED = Pattern.compile("1\\.[1-9].*");

    /** Called by Pekko, for {@code pekko.library-extensions}. */
    public StartupCheck() {}

    @Override
    public Extension createExtension(ExtendedActorSystem system) {
        var version = system.settings().ConfigVersion();
        if (!SUPPORTED.matcher(version).matches()) {
            throw new IllegalStateException(
                    "actd-pekko requires Apache Pekko 1.1 or a later 1.x, but the class path has Pekko " + version);
        }
        ActdSettings.of(system.settings().config());
        return new Extension() {};
    }
}
