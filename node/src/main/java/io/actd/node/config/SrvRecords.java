package io.actd.node.config;

import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.Url;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.xbill.DNS.Lookup;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Type;

/** Discovers members and endpoints in DNS SRV records (spec OP-50). */
public final class SrvRecords {
    private SrvRecords() {}

    /**
     * Returns peer URLs by member name. Only this member's name is known; the other members are numbered.
     *
     * @param suffix the suffix of the service name, or empty
     * @param ownUrls this member's peer URLs
     */
    static Map<String, List<Url>> initialMembers(String domain, String suffix, String name, List<Url> ownUrls)
            throws ConfigException {
        var ownAddresses = ownUrls.stream().flatMap(SrvRecords::addresses).collect(Collectors.toSet());
        var initialMembers = new LinkedHashMap<String, List<Url>>();
        int others = 0;
        for (var url : serviceUrls("etcd-server", suffix, domain)) {
            boolean isOwn = !Collections.disjoint(ownAddresses, addresses(url).collect(Collectors.toSet()));
            initialMembers
                    .computeIfAbsent(isOwn ? name : Integer.toString(others++), any -> new ArrayList<>())
                    .add(url);
        }
        if (!initialMembers.containsKey(name)) {
            throw new ConfigException("cannot find local etcd member \"" + name + "\" in SRV records");
        }
        return initialMembers;
    }

    /**
     * Returns the URLs in the records {@code _SERVICE[-ssl][-SUFFIX]._tcp.DOMAIN}, those with TLS first. Blocks on DNS.
     *
     * @throws ConfigException if there are none
     */
    public static List<Url> serviceUrls(String service, String suffix, String domain) throws ConfigException {
        var name = suffix.isEmpty() ? "" : "-" + suffix;
        var urls = new ArrayList<Url>();
        var failures = new ArrayList<String>();
        for (var scheme : List.of("https", "http")) {
            var queryName = "_" + service + (scheme.equals("https") ? "-ssl" : "") + name + "._tcp." + domain;
            try {
                urls.addAll(urls(queryName, scheme));
            } catch (IOException | BadValueException e) {
                failures.add(queryName + ": " + e.getMessage());
            }
        }
        if (urls.isEmpty()) throw new ConfigException("error querying DNS SRV records: " + String.join("; ", failures));
        return urls;
    }

    static List<Url> urls(String queryName, String scheme) throws IOException, BadValueException {
        var lookup = new Lookup(queryName, Type.SRV);
        lookup.setCache(null);
        if (lookup.run() == null) throw new IOException(lookup.getErrorString());
        return Url.parseList(Stream.of(lookup.getAnswers())
                .map(SRVRecord.class::cast)
                .map(srv -> scheme + "://" + srv.getTarget().toString(true) + ":" + srv.getPort())
                .collect(Collectors.joining(",")));
    }

    private static Stream<Object> addresses(Url url) {
        try {
            return Stream.of(InetAddress.getAllByName(url.host()))
                    .map(address -> new InetSocketAddress(address, url.portNumber()));
        } catch (UnknownHostException e) {
            return Stream.of(Set.of(url.host(), url.port()));
        }
    }
}
