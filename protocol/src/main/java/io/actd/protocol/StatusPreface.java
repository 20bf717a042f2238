package io.actd.protocol;

/**
 * How a gRPC client says that it wants only the status of the cluster. A gRPC client sends no request before it has the server's
 * SETTINGS frame, and from then on it considers the server usable. So a member that cannot serve keys has to tell the two kinds of
 * clients apart by their connection preface (RFC 9113 §3.4). See docs/design/adr/0021-status-without-a-leader.md.
 */
public final class StatusPreface {
    /** The value of SETTINGS_MAX_HEADER_LIST_SIZE in such a preface. No library has it as its default, and other servers accept it. */
    public static final int MAX_HEADER_LIST_BYTES = 0xac7d;

    private StatusPreface() {}
}
