package io.actd.extensions.registry.dns;

/** Records what the DNS server does. Thread-safe. */
public interface DnsMetrics {
    /**
     * A response was built.
     *
     * @param rcode its code by name, such as {@code NXDOMAIN}
     * @param truncated whether it has the TC flag
     */
    void responded(String rcode, boolean truncated);

    /** A packet got no response. */
    void dropped();

    /**
     * A key was not published.
     *
     * @param reason {@code invalid} or {@code memory}
     */
    void skipped(String reason);
}
