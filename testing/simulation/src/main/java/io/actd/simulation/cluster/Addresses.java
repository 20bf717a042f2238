package io.actd.simulation.cluster;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The peer addresses of a host.
 *
 * @param listen the URL that leads to the host
 * @param advertised the URL that its process tells the others
 * @param discovery the URLs in its flags; null if these are names that always lead to all hosts
 */
public record Addresses(
        String listen, String advertised, @Nullable List<String> discovery) {
    /** A URL that leads to no host. */
    public static final String UNRESOLVABLE = "http://unresolvable.invalid:2380";

    /** Returns these addresses for a host that listens on this URL, and advertises it. */
    public Addresses movedTo(String url) {
        return new Addresses(url, url, discovery);
    }

    /** Returns these addresses with another advertised URL. */
    public Addresses advertising(String url) {
        return new Addresses(listen, url, discovery);
    }

    /** Returns these addresses with other URLs in the flags. */
    public Addresses discovering(@Nullable List<String> urls) {
        return new Addresses(listen, advertised, urls);
    }
}
