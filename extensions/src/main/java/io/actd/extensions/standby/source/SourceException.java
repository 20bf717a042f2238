package io.actd.extensions.standby.source;

import io.actd.protocol.EtcdError;
import io.grpc.Status.Code;
import org.jspecify.annotations.Nullable;

/** A call to the source has failed. */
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

    private final Progress progress;
    private final Code code;

    private SourceException(Progress progress, Code code, String text, @Nullable Throwable cause) {
        super(text, cause, false, false);
        this.progress = progress;
        this.code = code;
    }

    /** Returns the failure to connect. */
    public static SourceException notSent(String reason, @Nullable Throwable cause) {
        return new SourceException(Progress.NOT_SENT, Code.UNAVAILABLE, reason, cause);
    }

    /** Returns the failure of a call that has timed out, or has lost its connection. */
    public static SourceException noResponse(String reason, @Nullable Throwable cause) {
        return new SourceException(Progress.SENT, Code.UNAVAILABLE, reason, cause);
    }

    /** Returns the error with which the source has responded. */
    public static SourceException of(Code code, String text) {
        return new SourceException(Progress.ANSWERED, code, text, null);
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
        // Some releases of etcd do not translate the errors of their maintenance service.
        return text().replaceFirst("^auth: ", "etcdserver: ").equals(error.text());
    }

    /** Returns whether the same call may succeed later, or at another member. */
    public boolean isTransient() {
        return code == Code.UNAVAILABLE || code == Code.DEADLINE_EXCEEDED;
    }

    /** Returns whether the call has had no effect because it needs a new token. */
    public boolean needsLogin() {
        return is(EtcdError.INVALID_AUTH_TOKEN) || is(EtcdError.AUTH_OLD_REVISION) || is(EtcdError.USER_EMPTY);
    }

    /** Returns whether the source does not accept the credentials of the standby, or their user lacks the root role. */
    public boolean isRejection() {
        return is(EtcdError.AUTH_FAILED)
                || is(EtcdError.NO_PASSWORD_USER)
                || is(EtcdError.USER_EMPTY)
                || is(EtcdError.PERMISSION_DENIED);
    }
}
