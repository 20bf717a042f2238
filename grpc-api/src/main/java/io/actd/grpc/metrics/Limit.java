package io.actd.grpc.metrics;

/** Limits on a port that anybody may reach. */
public enum Limit {
    /** Connections of one address. */
    CONNECTIONS("a connection was refused: its address has too many"),
    /** Open calls of one connection. */
    CALLS("a call was refused: its connection has too many"),
    /** Resets, pings and continuations a second ({@code idle-frames-per-second}). */
    FRAMES("a connection was ended: it sent too many frames that do nothing"),
    /** A connection without a sign of life. */
    IDLE("a connection was ended: it was idle"),
    /** Metadata of a call. */
    METADATA("a call was refused: its metadata are wrong or too long"),
    /** A request that does not come to its end, or for which there is no room. */
    BODY("a call was refused: its request did not arrive"),
    /** Memory of lock and election waiters, Observe streams and LeaseKeepAlive streams. */
    OPEN_CALLS("rejected a call: lock waiters, election observers and keep-alive streams use too much memory"),
    /** Bytes that wait in all connections together. */
    MEMORY("a call was ended: too many bytes wait in the connections"),
    /** Memory for watches and watch streams. */
    WATCHES("a watch was refused: its connection or all connections together have too many");

    private final String message;

    Limit(String message) {
        this.message = message;
    }

    /** For the log. */
    public String message() {
        return message;
    }
}
