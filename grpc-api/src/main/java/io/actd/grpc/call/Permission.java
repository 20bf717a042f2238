package io.actd.grpc.call;

/** The callers that the {@link CallPipeline} admits while auth is enabled. Every method must declare one. */
public enum Permission {
    ANYBODY,
    USER,
    ROOT,
    /**
     * The method checks with {@code AccessControl}, or the applier checks its command. Used for permissions that depend
     * on the request or on the time of a read, and where etcd reports other errors first.
     */
    CHECKED_LATER
}
