package io.actd.extensions.standby;

import com.google.common.base.Ascii;
import io.actd.extensions.standby.source.SourceException;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import io.actd.requests.RpcException;
import java.io.UncheckedIOException;
import java.util.Objects;

/** A step of the standby has failed, for a reason that is written for the operator. It may succeed later. */
class StandbyException extends RuntimeException {
    /** The source does not continue the history of the standby, so no retry can succeed. */
    static final class Diverged extends StandbyException {
        Diverged(String reason) {
            super(reason);
        }
    }

    /** The source exceeds a limit of this member. A retry would make the source send the same data again. */
    static final class TooLarge extends StandbyException {
        TooLarge(String reason) {
            super(reason);
        }
    }

    /** The standby would serve data to clients that its source refuses. */
    static final class Exposed extends StandbyException {
        Exposed(String reason) {
            super(reason);
        }
    }

    StandbyException(String reason) {
        super(reason, null, false, false);
    }

    static void throwIf(boolean condition, String reason) {
        if (condition) throw new StandbyException(reason);
    }

    static Diverged restored(String evidence) {
        return new Diverged("the source was restored or replaced: " + evidence);
    }

    static Diverged compactionUndone(long revision) {
        return restored("it no longer has its compaction at revision " + revision);
    }

    /** Returns whether the source, the log or the disk can cause this failure of a task. Any other one is a bug. */
    static boolean isExpected(Throwable failure) {
        return failure instanceof StandbyException
                || failure instanceof SourceException
                || failure instanceof RequestException
                || failure instanceof RpcException
                || failure instanceof UncheckedIOException
                || MvccStore.isInvalidatedRead(failure);
    }

    /** Returns the message of any failure, in a length that suits the replicated state. */
    static String reason(Throwable failure) {
        var cause = Stages.cause(failure);
        var text = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
        if (cause instanceof SourceException call && call.kind() == SourceFailure.REJECTED) {
            text = (call.rejectsUser() ? "the source rejects the credentials of the standby: " : "") + text + "; "
                    + remedy(call);
        }
        // The client's advice names the flags of actdctl.
        return Ascii.truncate(
                text.replace("specify the CA with --cacert", "--cacert must have the CA that has signed it")
                        .replace("--endpoints", "--standby-of")
                        .replaceAll("--(cacert|cert|key)(?![\\w-])", "--standby-$1"),
                1000,
                "...");
    }

    private static String remedy(SourceException rejection) {
        if (!rejection.rejectsUser()) {
            return "--standby-cert must be valid, not revoked, and from a CA that the source trusts";
        }
        return rejection.is(EtcdError.AUTH_FAILED)
                ? "--standby-password-file must have the password of --standby-user, without a byte order mark, added spaces or a second line"
                : "--standby-user or --standby-cert must name a user with the root role, or on actd with the role actd:standby";
    }
}
