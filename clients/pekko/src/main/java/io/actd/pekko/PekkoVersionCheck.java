package io.actd.pekko;

import java.util.regex.Pattern;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * Fails the start of an actor system with an {@link IllegalStateException} if its version of Pekko is not supported.
 * Otherwise a linkage error would stop the application later, for example at its first recovery: in Pekko 2, the methods
 * of journals and snapshot stores have other return types.
 */
public final class PekkoVersionCheck extends AbstractExtensionId<Extension> {
    private static final Pattern SUPPORTED = Pattern.compile("1\\.[1-9].*");

    /** Called by Pekko, for {@code pekko.library-extensions}. */
    public PekkoVersionCheck() {}

    @Override
    public Extension createExtension(ExtendedActorSystem system) {
        var version = system.settings().ConfigVersion();
        if (!SUPPORTED.matcher(version).matches()) {
            throw new IllegalStateException(
                    "actd-pekko requires Apache Pekko 1.1 or a later 1.x, but the class path has Pekko " + version);
        }
        return new Extension() {};
    }
}
