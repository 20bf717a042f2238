package io.actd.node.config;

import io.actd.extensions.BadValueException;
import io.actd.extensions.Url;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;

/** Resolves the hosts in URLs. */
final class Hosts {
    private Hosts() {}

    /** Returns whether the host is an IP literal, which needs no DNS lookup. */
    static boolean isAddress(String host) {
        return host.contains(":") ? host.matches("[0-9a-fA-F:.]+(%\\S+)?") : host.matches("(\\d{1,3}\\.){3}\\d{1,3}");
    }

    /** Returns the URLs with host names replaced by addresses. Unix URLs are unchanged. */
    static Set<String> resolve(Collection<Url> urls) throws UnknownHostException {
        var resolved = new TreeSet<String>();
        for (var url : urls) {
            resolved.add(
                    url.unix()
                            ? url.text()
                            : url.scheme() + "://"
                                    + InetAddress.getByName(url.host()).getHostAddress() + ":" + url.port());
        }
        return resolved;
    }

    /** Like {@link #resolve}, for unparsed URLs. A malformed URL counts as an unknown host. */
    static Set<String> resolveAll(Collection<String> texts) throws UnknownHostException {
        var urls = new ArrayList<Url>();
        for (var text : texts) {
            try {
                urls.add(Url.parse(text));
            } catch (BadValueException e) {
                throw new UnknownHostException(text);
            }
        }
        return resolve(urls);
    }
}
