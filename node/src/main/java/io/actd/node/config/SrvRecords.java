package io.actd.node.config;

import io.actd.node.flag.BadValueException;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.Url;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Hashtable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.naming.NamingException;
import javax.naming.directory.InitialDirContext;

/**
 * Discovers the initial members from DNS SRV records (spec OP-50). The JDK queries DNS through JNDI; only strings are
 * read from it.
 */
@SuppressWarnings({"BanJNDI", "JdkObsolete"})
final class SrvRecords {
    private static final String FACTORY = "com.sun.jndi.dns.DnsContextFactory";

    private final InitialDirContext dns;

    private SrvRecords(String servers) throws NamingException {
        var settings = new Hashtable<String, String>();
        settings.put("java.naming.factory.initial", FACTORY);
        settings.put("java.naming.provider.url", servers);
        this.dns = new InitialDirContext(settings);
    }

    /**
     * Returns peer URLs by member name. Only this member's name is known; the other members are numbered.
     *
     * @param servers {@code dns:} for the system's resolvers, or {@code dns://host:port}
     * @param suffix the suffix of the service name, or empty
     * @param ownUrls this member's peer URLs
     */
    static Map<String, List<Url>> initialMembers(
            String servers, String domain, String suffix, String name, List<Url> ownUrls) throws ConfigException {
        var service = suffix.isEmpty() ? "" : "-" + suffix;
        var urls = new ArrayList<Url>();
        var failures = new ArrayList<String>();
        for (var scheme : List.of("https", "http")) {
            var queryName = "_etcd-server" + (scheme.equals("https") ? "-ssl" : "") + service + "._tcp." + domain;
            try {
                urls.addAll(new SrvRecords(servers).urls(queryName, scheme));
            } catch (NamingException | BadValueException e) {
                failures.add(queryName + ": " + e.getMessage());
            }
        }
        if (urls.isEmpty()) {
            throw new ConfigException("error querying DNS SRV records: " + String.join("; ", failures));
        }
        var ownAddresses = ownUrls.stream().flatMap(SrvRecords::addresses).collect(Collectors.toSet());
        var initialMembers = new LinkedHashMap<String, List<Url>>();
        int others = 0;
        for (var url : urls) {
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

    /** A record is {@code priority weight port host.}. */
    private List<Url> urls(String queryName, String scheme) throws NamingException, BadValueException {
        var records = dns.getAttributes(queryName, new String[] {"SRV"}).get("SRV");
        var texts = new ArrayList<String>();
        for (int i = 0; records != null && i < records.size(); i++) {
            var parts = records.get(i).toString().split(" ");
            texts.add(scheme + "://" + parts[3].replaceAll("\\.$", "") + ":" + parts[2]);
        }
        Collections.sort(texts);
        var urls = new ArrayList<Url>();
        for (var text : texts) urls.add(Url.parse(text));
        return urls;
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
