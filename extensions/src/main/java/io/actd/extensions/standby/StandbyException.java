package io.actd.extensions.standby;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import java.util.Objects;
import java.util.concurrent.CompletionException;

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

    StandbyException(String reason) {
        super(reason, null, false, false);
    }

    static void throwIf(boolean condition, String reason) {
        if (condition) throw new StandbyException(reason);
    }

    /** Returns the message of any failure, in a length that suits the replicated state. */
    static String reason(Throwable failure) {
        var cause = failure instanceof CompletionException ? Throwables.getRootCause(failure) : failure;
        var text = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
        // The client's advice names the flags of actdctl.
        return Ascii.truncate(
                text.replace("--endpoints", "--standby-of").replaceAll("--(cacert|cert|key)\\b", "--standby-$1"),
                1000,
                "...");
    }
}
