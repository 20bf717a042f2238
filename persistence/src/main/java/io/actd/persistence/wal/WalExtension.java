package io.actd.persistence.wal;

import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * Gives {@link WalJournal}, which Pekko instantiates by class name, access to the WAL of its actor system.
 *
 * <p>The process registers an open WAL before it starts the {@code WalWriter}, and closes it after the actor system has
 * terminated.
 */
public final class WalExtension implements Extension {
    private final AtomicReference<@Nullable Wal> wal = new AtomicReference<>();

    private WalExtension() {}

    /** Returns the extension of a classic or typed actor system. */
    public static WalExtension get(ClassicActorSystemProvider system) {
        return Id.INSTANCE.get(system);
    }

    /**
     * Registers the WAL. From then on only the journal may write to it.
     *
     * @throws IllegalStateException if one is registered already
     */
    public void register(Wal open) {
        if (!wal.compareAndSet(null, open)) throw new IllegalStateException("a log is registered already");
    }

    /**
     * Returns the registered WAL. Everybody but the journal may only read from it.
     *
     * @throws IllegalStateException if there is none
     */
    public Wal wal() {
        var open = wal.get();
        if (open == null) throw new IllegalStateException("no log is registered with this actor system");
        return open;
    }

    private static final class Id extends AbstractExtensionId<WalExtension> {
        static final Id INSTANCE = new Id();

        @Override
        public WalExtension createExtension(ExtendedActorSystem system) {
            return new WalExtension();
        }
    }
}
