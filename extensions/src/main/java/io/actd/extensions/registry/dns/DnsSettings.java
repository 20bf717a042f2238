package io.actd.extensions.registry.dns;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The settings of the DNS server.
 *
 * @param udp the addresses to listen on for UDP
 * @param tcp the addresses to listen on for TCP
 * @param domain the zone, without a final dot
 * @param ttl whole seconds
 * @param servicePrefix the key prefix of instances
 * @param coreDnsPrefix the key prefix of records in CoreDNS's format, with a final slash; empty if none are served
 * @param maxUdpBytes the largest UDP response for a client that offers as much, at least 512
 * @param recursors the resolvers for host names outside the zone; if there are none, such names are not resolved
 */
public record DnsSettings(
        List<InetSocketAddress> udp,
        List<InetSocketAddress> tcp,
        String domain,
        Duration ttl,
        String servicePrefix,
        Optional<String> coreDnsPrefix,
        int maxUdpBytes,
        List<InetSocketAddress> recursors) {}
