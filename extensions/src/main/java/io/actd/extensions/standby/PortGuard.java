package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceException;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import java.util.concurrent.CompletionStage;

/**
 * Keeps a standby from serving to anybody what its source serves only to clients with a certificate. The users of the
 * source protect the copy too, but its certificate requirement is not copied. Thread-safe.
 */
final class PortGuard {
    static final String REFUSAL = "only client certificates protect the source, but the ports of the standby are open:"
            + " use only https client URLs with --cert-file, --key-file, --trusted-ca-file and --client-cert-auth,"
            + " and protect peer URLs beyond loopback with --peer-trusted-ca-file or --peer-secret-file";

    private final LocalMember member;

    /** Whether the last check has shown that the source needs no certificate. */
    private volatile boolean isSourceOpen;

    PortGuard(LocalMember member) {
        this.member = member;
    }

    /** Returns whether the flags and the copied users leave the decision to the source. */
    boolean needsCheck() {
        return member.settings.certificate() != null
                && !member.settings.protectsPorts()
                && !member.auth().enabled();
    }

    /** Returns whether this member must neither serve data nor take over. */
    boolean isExposed() {
        return needsCheck() && !isSourceOpen;
    }

    /** The stage fails with {@link StandbyException.Exposed} if the source needs a certificate, and nothing else. */
    CompletionStage<Void> check(SourceMember from) {
        if (!needsCheck()) return Stages.done();
        return from.headerAsStranger().thenCompose(header -> {
            if (header.isEmpty()) return Stages.done();
            var admitted = from.tryConnection(/* withCertificate= */ false).thenRun(() -> isSourceOpen = true);
            return Stages.recover(admitted, SourceException.class, failure -> onStrangerFailed(from, failure));
        });
    }

    /**
     * A rejection counts at once. But a source that is stopping also drops the connection of a stranger. If that
     * counted, no later check could correct it, and the standby could never take over. So any other failure counts only
     * if a connection with the certificate then succeeds or is rejected.
     */
    private CompletionStage<Void> onStrangerFailed(SourceMember from, SourceException failure) {
        if (failure.kind() == SourceFailure.UNREACHABLE) throw failure;
        if (failure.kind() == SourceFailure.REJECTED) {
            isSourceOpen = false;
            throw new StandbyException.Exposed(REFUSAL);
        }
        return from.tryConnection(/* withCertificate= */ true).handle((connected, second) -> {
            if (second != null
                    && Stages.cause(second) instanceof SourceException gone
                    && gone.kind() != SourceFailure.REJECTED) {
                throw gone;
            }
            isSourceOpen = false;
            throw failure;
        });
    }
}
