package io.actd.extensions.standby.source;

import io.actd.protocol.EtcdError;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import io.grpc.Status.Code;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A call to the source has failed. Its {@link #kind} is all from which a guard may conclude anything. */
public final class SourceException extends RuntimeException {
    /** How far the call has come. */
    public enum Progress {
        /** The request has not left this process. */
        NOT_SENT,
        /** The request may have arrived, and may still take effect. */
        SENT,
        /** The source has responded with the code and the message of this exception. */
        ANSWERED
    }

    private final SourceFailure kind;
    private final Progress progress;
    private final Code code;

    private SourceException(SourceFailure kind, Progress progress, Code code, String text, @Nullable Throwable cause) {
        super(text, cause, false, false);
        this.kind = kind;
        this.progress = progress;
        this.code = code;
    }

    /** Returns the failure to open a TCP connection. */
    public static SourceException unreachable(String reason, @Nullable Throwable cause) {
        return new SourceException(SourceFailure.UNREACHABLE, Progress.NOT_SENT, Code.UNAVAILABLE, reason, cause);
    }

    /** Returns the failure of a connection whose client certificate the source does not accept. */
    public static SourceException certificateRejected(String reason) {
        return new SourceException(SourceFailure.REJECTED, Progress.NOT_SENT, Code.UNAUTHENTICATED, reason, null);
    }

    /** Returns a failure to connect that lasts until the operator changes a flag or a file. */
    public static SourceException misconfigured(String reason, Throwable cause) {
        return new SourceException(SourceFailure.UNKNOWN, Progress.NOT_SENT, Code.FAILED_PRECONDITION, reason, cause);
    }

    /** Returns any other failure to connect. */
    public static SourceException notSent(String reason, @Nullable Throwable cause) {
        return new SourceException(SourceFailure.UNKNOWN, Progress.NOT_SENT, Code.UNAVAILABLE, reason, cause);
    }

    /** Returns the failure of a call that has timed out, or has lost its connection. */
    public static SourceException noResponse(String reason, @Nullable Throwable cause) {
        return new SourceException(SourceFailure.UNKNOWN, Progress.SENT, Code.UNAVAILABLE, reason, cause);
    }

    /** Returns the error with which the source has responded. */
    public static SourceException of(Code code, String text) {
        boolean isRejection = Stream.of(
                        EtcdError.AUTH_FAILED,
                        EtcdError.NO_PASSWORD_USER,
                        EtcdError.USER_EMPTY,
                        EtcdError.USER_NOT_FOUND,
                        EtcdError.PERMISSION_DENIED)
                .anyMatch(error -> matches(text, error));
        var kind = isRejection ? SourceFailure.REJECTED : SourceFailure.UNKNOWN;
        return new SourceException(kind, Progress.ANSWERED, code, text, null);
    }

    /** Returns what the failure shows about the source. It is never {@code NONE}. */
    public SourceFailure kind() {
        return kind;
    }

    public Progress progress() {
        return progress;
    }

    public Code code() {
        return code;
    }

    /** Returns the message, which is never null. */
    public String text() {
        return String.valueOf(getMessage());
    }

    /** Returns whether the source has responded with this error, which etcd's protocol identifies by its text. */
    public boolean is(EtcdError error) {
        return matches(text(), error);
    }

    private static boolean matches(String text, EtcdError error) {
        // Some releases of etcd do not translate the errors of their maintenance service.
        return text.replaceFirst("^auth: ", "etcdserver: ").equals(error.text());
    }

    /** Returns whether the same call may succeed later, or at another member. */
    public boolean isTransient() {
        return code == Code.UNAVAILABLE || code == Code.DEADLINE_EXCEEDED;
    }

    /** Returns whether the call has had no effect because it needs a new token. */
    public boolean needsLogin() {
        return is(EtcdError.INVALID_AUTH_TOKEN) || is(EtcdError.AUTH_OLD_REVISION) || is(EtcdError.USER_EMPTY);
    }

    /** Returns whether the source has refused the call's user, so that its other members would do the same. */
    public boolean rejectsUser() {
        return kind == SourceFailure.REJECTED && progress == Progress.ANSWERED;
    }
}
