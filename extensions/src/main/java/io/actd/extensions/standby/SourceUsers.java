package io.actd.extensions.standby;

import io.actd.protocol.api.AuthStatusResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.statemachine.auth.AuthState;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Finds out whether this member has the source's current users and roles. Thread-safe. */
final class SourceUsers {
    /**
     * What the source has said at one moment.
     *
     * @param areCopied whether this member has the users of that moment, or later ones
     */
    record Reading(long revision, BooleanSupplier areCopied) {}

    private final LocalMember member;
    private final SharedRequest<Boolean> areCurrent = new SharedRequest<>(this::readAndCatchUp);
    private volatile boolean hasSeenChange;

    SourceUsers(LocalMember member) {
        this.member = member;
    }

    /** Returns whether this member has got, within a few seconds, the users that the source has by now. */
    CompletionStage<Boolean> awaitCurrent() {
        return areCurrent.get();
    }

    private CompletionStage<Boolean> readAndCatchUp() {
        return read().thenCompose(reading -> member.conditions.await(SourceMember.TIMEOUT, reading.areCopied()));
    }

    /**
     * Makes one linearizable call to the source. The stage fails as that of {@link SourceMember#header(LocalMember)}.
     */
    CompletionStage<Reading> read() {
        return member.source.onAnyMember(from -> {
            var own = member.auth();
            var history = from.sameHistoryAs(member);
            // While the source serves strangers, its users do not matter. Unlike AuthStatus, a read is not logged.
            var open = own.enabled() ? Stages.of(Optional.<ResponseHeader>empty()) : from.headerAsStranger();
            return open.thenCompose(header -> header.isPresent()
                    ? Stages.of(new Reading(history.apply(header.get()).getRevision(), () -> true))
                    : from.authStatus(own)
                            .thenApply(status -> reading(history.apply(status.getHeader()), own, status)));
        });
    }

    private Reading reading(ResponseHeader header, AuthState before, AuthStatusResponse theirs) {
        BooleanSupplier areCopied = () -> {
            var own = member.auth();
            if (isSame(own, theirs)) return true;
            // A copy that was ahead from the beginning belongs to a source that has been restored since.
            boolean hasChanged = own.revision() != before.revision() || own.enabled() != before.enabled();
            // Enabling authentication keeps the revision, and every other change raises it.
            int order = Long.compareUnsigned(own.revision(), theirs.getAuthRevision());
            return hasChanged && (order > 0 || (order == 0 && own.enabled()));
        };
        if (!areCopied.getAsBoolean()) hasSeenChange = true;
        return new Reading(header.getRevision(), areCopied);
    }

    static boolean isSame(AuthState own, AuthStatusResponse theirs) {
        return theirs.getEnabled() == own.enabled() && theirs.getAuthRevision() == own.revision();
    }

    /** Returns whether something waits for changed users since {@link #onCopying} was last called. */
    boolean hasSeenChange() {
        return hasSeenChange;
    }

    void onCopying() {
        hasSeenChange = false;
    }
}
