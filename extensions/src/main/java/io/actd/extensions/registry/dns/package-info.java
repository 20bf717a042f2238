/**
 * An authoritative DNS server for the service instances in the local store.
 * {@link io.actd.extensions.registry.dns.DnsServer} is the entry point.
 *
 * <pre>
 * ListWatch --> ZoneUpdater --> RecordParser --> Zone <-- Responder <-- DnsPorts <-- UDP, TCP
 * </pre>
 *
 * <p>Queries read the zone, which is in memory, and never the store. {@code HostResolver} adds the addresses of host
 * names outside the zone.
 */
@NullMarked
package io.actd.extensions.registry.dns;

import org.jspecify.annotations.NullMarked;
