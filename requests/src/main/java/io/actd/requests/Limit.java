package io.actd.requests;

/** The limits that protect a port which untrusted clients can reach. */
public enum Limit {
    /** Connections of one address. */
    CONNECTIONS("rejected a connection: too many connections from this address"),
    /** Open calls of one connection. */
    CALLS("rejected a call: too many concurrent calls on this connection"),
    /** Resets, pings and other frames without a request, per second ({@code idle-frames-per-second}). */
    FRAMES("closed a connection: too many frames without a request"),
    /** A connection without traffic, or one that does not acknowledge pings. */
    IDLE("closed a connection: idle or keepalive timeout"),
    /** Metadata of a call. */
    METADATA("rejected a call: malformed or oversized metadata"),
    /** A request that does not arrive completely in time. */
    BODY("rejected a call: timed out reading the request"),
    /** Memory of lock and election waiters, Observe streams and LeaseKeepAlive streams. */
    OPEN_CALLS("rejected a call: lock waiters, election observers and keep-alive streams use too much memory"),
    /** Bytes buffered in all connections together. */
    MEMORY("aborted a call: connection buffers use too much memory"),
    /** Memory for watches and watch streams. */
    WATCHES("rejected a watch: too many watches on this connection or member");

    private final String message;

    Limit(String message) {
        this.message = message;
    }

    /** Returns the message that is logged when a client exceeds the limit. */
    public String message() {
        return message;
    }
}
