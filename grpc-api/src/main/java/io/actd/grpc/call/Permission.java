package io.actd.grpc.call;

/** The callers that the {@link CallPipeline} lets in while authentication is on. Every method must name them. */
public enum Permission {
    ANYBODY,
    USER,
    ROOT,
    /**
     * The method checks with {@code Access}, or the applier checks its command. For rights that depend on the request or on the moment
     * of a read, and where etcd reports other errors first.
     */
    CHECKED_LATER
}
