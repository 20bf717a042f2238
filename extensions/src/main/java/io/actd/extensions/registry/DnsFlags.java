package io.actd.extensions.registry;

import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import io.actd.extensions.api.Flags;
import io.actd.extensions.registry.dns.DnsSettings;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.xbill.DNS.ResolverConfig;

/** Reads and validates the flags of the DNS server. */
final class DnsFlags {
    /** Leaves room for the longest SRV target, which adds 38 characters. */
    private static final int MAX_DOMAIN_LENGTH = 200;

    private static final Duration MAX_TTL = Duration.ofHours(24);

    private static final int MIN_UDP_BYTES = 512;

    /** The largest UDP payload over IPv4. */
    private static final int MAX_UDP_BYTES = 65_507;

    private static final int DNS_PORT = 53;

    private DnsFlags() {}

    /** Reads the DNS flags. Returns empty unless {@code --listen-dns-urls} is set. */
    static Optional<DnsSettings> of(Flags flags) {
        var urls = flags.list("listen-dns-urls");
        if (urls.isEmpty()) return Optional.empty();
        var udp = new ArrayList<InetSocketAddress>();
        var tcp = new ArrayList<InetSocketAddress>();
        for (var url : urls) {
            var address = address(url);
            if (!url.startsWith("tcp")) udp.add(address);
            if (!url.startsWith("udp")) tcp.add(address);
        }
        return Optional.of(new DnsSettings(
                udp.stream().distinct().toList(),
                tcp.stream().distinct().toList(),
                domain(flags),
                ttl(flags),
                flags.text("service-prefix"),
                coreDnsPrefix(flags),
                maxUdpBytes(flags),
                recursors(flags)));
    }

    private static int maxUdpBytes(Flags flags) {
        long bytes = flags.number("dns-max-udp-bytes");
        if (bytes < MIN_UDP_BYTES || bytes > MAX_UDP_BYTES) {
            throw new IllegalArgumentException("--dns-max-udp-bytes must be from " + MIN_UDP_BYTES + " to "
                    + MAX_UDP_BYTES + " (set to " + bytes + ")");
        }
        return (int) bytes;
    }

    private static List<InetSocketAddress> recursors(Flags flags) {
        var texts = flags.list("dns-recursors");
        if (texts.isEmpty()) {
            return List.copyOf(ResolverConfig.getCurrentConfig().servers());
        }
        if (texts.equals(List.of("none"))) return List.of();
        var recursors = new ArrayList<InetSocketAddress>();
        for (var text : texts) {
            try {
                var address = HostAndPort.fromString(text).withDefaultPort(DNS_PORT);
                recursors.add(new InetSocketAddress(InetAddresses.forString(address.getHost()), address.getPort()));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("--dns-recursors " + text + ": expected IP or IP:PORT");
            }
        }
        return List.copyOf(recursors);
    }

    private static InetSocketAddress address(String text) {
        var invalid = new IllegalArgumentException(
                "--listen-dns-urls " + text + ": expected dns://IP:PORT, udp://IP:PORT or tcp://IP:PORT");
        if (!text.matches("(dns|udp|tcp)://.*")) throw invalid;
        HostAndPort address;
        try {
            address = HostAndPort.fromString(text.substring("dns://".length())).requireBracketsForIPv6();
        } catch (IllegalArgumentException e) {
            throw invalid;
        }
        var host = address.getHost();
        if (address.getPortOrDefault(0) == 0 || !(host.equals("localhost") || InetAddresses.isInetAddress(host))) {
            throw invalid;
        }
        return new InetSocketAddress(host, address.getPort());
    }

    /** Returns the host for the zone's SOA and NS records, which is that of the first advertised client URL. */
    static String nameServer(List<String> clientUrls) {
        return clientUrls.stream()
                .filter(url -> url.startsWith("http"))
                .map(url -> HostAndPort.fromString(url.substring(url.indexOf("://") + 3))
                        .getHost())
                .findFirst()
                .orElse("localhost");
    }

    private static String domain(Flags flags) {
        var domain = flags.text("dns-domain").replaceFirst("\\.$", "");
        if (domain.length() > MAX_DOMAIN_LENGTH || !domain.matches("[\\w-]{1,63}(\\.[\\w-]{1,63})*")) {
            throw new IllegalArgumentException("--dns-domain must be a domain name of at most " + MAX_DOMAIN_LENGTH
                    + " characters (set to \"" + flags.text("dns-domain") + "\")");
        }
        return domain;
    }

    private static Duration ttl(Flags flags) {
        var ttl = flags.duration("dns-ttl");
        if (ttl.isNegative() || ttl.toNanosPart() != 0 || ttl.compareTo(MAX_TTL) > 0) {
            throw new IllegalArgumentException(
                    "--dns-ttl must be whole seconds from 0s to 24h (set to " + flags.text("dns-ttl") + ")");
        }
        return ttl;
    }

    private static Optional<String> coreDnsPrefix(Flags flags) {
        // A Corefile names the path without the slash.
        var prefix = flags.optional("dns-coredns-prefix").map(path -> path.endsWith("/") ? path : path + "/");
        var services = flags.text("service-prefix");
        if (prefix.isPresent() && (prefix.get().startsWith(services) || services.startsWith(prefix.get()))) {
            throw new IllegalArgumentException("--dns-coredns-prefix and --service-prefix must not overlap");
        }
        return prefix;
    }
}
