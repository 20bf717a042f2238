package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceException;
import io.actd.protocol.extension.StandbyState.Phase;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the start of a member that could not follow its source. The checks wait until the member has joined its cluster,
 * because one that has lost its disk learns only then that the source no longer matters. Thread-safe.
 */
final class StartChecks {
    private static final Logger log = LoggerFactory.getLogger(StartChecks.class);

    private final LocalMember member;
    private final SourceClient source;

    /** Guarded by this. */
    private @Nullable CompletableFuture<Void> firstContact;

    /** @param source must complete its stages on threads that may use the disk */
    StartChecks(LocalMember member, SourceClient source) {
        this.member = member;
        this.source = source;
    }

    /** Blocks until the source has responded, or has failed to. */
    void run() throws IOException {
        if (member.acceptsWrites()) return;
        boolean isFirstStart = !member.opened.restarted() || member.state().getPhase() == Phase.NONE;
        try {
            (isFirstStart ? firstContact() : checkPorts()).toCompletableFuture().join();
        } catch (CompletionException e) {
            throw new IOException("cannot copy " + member.settings.source() + ": " + StandbyException.reason(e));
        }
    }

    /** The stage fails if the source rejects this member or is too large. One that does not respond only delays it. */
    synchronized CompletionStage<Void> firstContact() {
        if (firstContact == null || firstContact.isCompletedExceptionally()) {
            long copiedBytes = member.store().space().sizeInUseBytes();
            var checked = source.onAnyMember(
                    from -> from.header().thenCompose(header -> member.beforeSeeding(from, copiedBytes)));
            firstContact = Stages.recover(checked, SourceException.class, failure -> {
                        if (!failure.isTransient()) throw failure;
                        log.warn(
                                "cannot copy {}: {}; waiting for the source",
                                member.settings.source(),
                                StandbyException.reason(failure));
                        return Stages.done();
                    })
                    .toCompletableFuture();
        }
        return firstContact;
    }

    /** Any other problem is left to the running member, whose peers may need its vote. */
    private CompletionStage<Void> checkPorts() {
        return source.onAnyMember(member.ports::check).exceptionally(failure -> {
            if (Stages.cause(failure) instanceof StandbyException.Exposed exposed) throw exposed;
            return null;
        });
    }
}
