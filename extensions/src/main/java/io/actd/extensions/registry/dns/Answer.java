package io.actd.extensions.registry.dns;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.actd.extensions.registry.dns.Zone.RecordSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.HINFORecord;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * The sections of one response, within its size. dnsjava's own limit would omit a whole record set if a part of it did
 * not fit.
 */
final class Answer {
    /** A compressed name, type, class, TTL and length. */
    private static final int RECORD_HEADER_BYTES = 12;

    private static final int MAX_ALIASES = 8;

    private final Name origin;
    private final Zone zone;
    private final HostResolver hosts;
    private final Message response;
    private int freeBytes;

    Answer(Name origin, Zone zone, HostResolver hosts, Message response, int freeBytes) {
        this.origin = origin;
        this.zone = zone;
        this.hosts = hosts;
        this.response = response;
        this.freeBytes = freeBytes;
    }

    /** Follows aliases, and completes with the response code of the last name within the zone (RFC 6604). */
    CompletableFuture<Integer> resolve(Name first, int type) {
        var name = first;
        for (int followed = 0; followed <= MAX_ALIASES; followed++) {
            var sets = find(name);
            if (sets == null) return completedFuture(negative(Rcode.NXDOMAIN));
            var aliases = aliases(sets, type);
            if (aliases == null) {
                return completedFuture(type == Type.CNAME ? negative(Rcode.NOERROR) : addAll(name, type, sets));
            }
            var host = aliases.data()
                    .get(ThreadLocalRandom.current().nextInt(aliases.data().size()));
            var added = add(name, Type.CNAME, new RecordSet(aliases.ttlSeconds(), List.of(host)));
            if (added.isEmpty() || type == Type.CNAME) return completedFuture(Rcode.NOERROR);
            name = ((CNAMERecord) added.getFirst()).getTarget();
            if (!name.subdomain(origin)) return resolveOutside(name, type, aliases.ttlSeconds());
        }
        response.removeAllRecords(Section.ANSWER);
        return completedFuture(Rcode.SERVFAIL);
    }

    /** Returns the host names of which one answers a query, or null. A name has either addresses or an alias. */
    private static @Nullable RecordSet aliases(Map<Integer, RecordSet> sets, int type) {
        if (sets.containsKey(Type.A) || sets.containsKey(Type.AAAA)) return null;
        return switch (type) {
            case Type.A, Type.AAAA, Type.CNAME -> sets.get(Type.CNAME);
            case Type.TXT -> sets.containsKey(Type.TXT) ? null : sets.get(Type.CNAME);
            default -> null;
        };
    }

    /**
     * Adds the addresses of an alias's target outside the zone. If there is no address, the alias stands alone, because
     * a recursive resolver may still be able to follow it.
     */
    private CompletableFuture<Integer> resolveOutside(Name host, int type, long maxTtlSeconds) {
        if (type != Type.A && type != Type.AAAA) return completedFuture(Rcode.NOERROR);
        return hosts.resolve(host, type).thenApply(addresses -> {
            add(host, type, new RecordSet(Math.min(addresses.ttlSeconds(), maxTtlSeconds), addresses.data()));
            return Rcode.NOERROR;
        });
    }

    /**
     * Returns the records of a name by type, or null if the name does not exist. {@code _web._tcp.PARENT} has the SRV
     * records of {@code web.PARENT} (RFC 2782).
     */
    private @Nullable Map<Integer, RecordSet> find(Name name) {
        var sets = zone.find(name);
        if (sets != null) return sets;
        if (isTcp(name, 0)) return zone.find(new Name(name, 1)) == null ? null : Map.of();
        var label = name.getLabelString(0);
        if (!isTcp(name, 1) || !label.startsWith("_") || label.equals("_")) return null;
        try {
            var service = zone.find(Name.fromString(label.substring(1), new Name(name, 2)));
            if (service == null) return null;
            var records = service.get(Type.SRV);
            return records == null ? Map.of() : Map.of(Type.SRV, records);
        } catch (TextParseException e) {
            return null;
        }
    }

    private static boolean isTcp(Name name, int label) {
        return name.getLabelString(label).equalsIgnoreCase("_tcp");
    }

    /** Adds the records of one type, and the addresses of their targets. */
    private int addAll(Name name, int type, Map<Integer, RecordSet> sets) {
        if (type == Type.ANY && !sets.isEmpty()) {
            response.addRecord(new HINFORecord(name, DClass.IN, 0, "RFC8482", ""), Section.ANSWER);
            return Rcode.NOERROR;
        }
        var set = sets.get(type);
        if (set == null) return negative(Rcode.NOERROR);
        add(name, type, set).stream()
                .map(Record::getAdditionalName)
                .filter(Objects::nonNull)
                .distinct()
                .forEach(this::addAddresses);
        return Rcode.NOERROR;
    }

    /**
     * Adds the first records of a set that fit to the answer section, in random order, and sets TC unless these are
     * all. Returns them in the order of the set.
     */
    private List<Record> add(Name name, int type, RecordSet set) {
        var records = new ArrayList<Record>();
        for (var data : set.data()) {
            if (!reserve(RECORD_HEADER_BYTES + data.size())) {
                response.getHeader().setFlag(Flags.TC);
                break;
            }
            records.add(record(name, type, set, data));
        }
        var shuffled = new ArrayList<>(records);
        Collections.shuffle(shuffled, ThreadLocalRandom.current());
        shuffled.forEach(record -> response.addRecord(record, Section.ANSWER));
        return records;
    }

    private boolean reserve(int bytes) {
        if (bytes > freeBytes) return false;
        freeBytes -= bytes;
        return true;
    }

    /**
     * Adds the known addresses of a target to the additional section. Additional records that do not fit are omitted
     * without TC (RFC 2181 §9).
     */
    private void addAddresses(Name target) {
        boolean inZone = target.subdomain(origin);
        var sets = Objects.requireNonNullElse(zone.find(target), Map.<Integer, RecordSet>of());
        // The target of an SRV record is not compressed, so each record may repeat it.
        int headerBytes = RECORD_HEADER_BYTES + target.length() - (inZone ? origin.length() : 0);
        if (headerBytes > freeBytes) return;
        for (int type : List.of(Type.A, Type.AAAA)) {
            var set = inZone ? sets.get(type) : hosts.cached(target, type);
            if (set == null || set.data().isEmpty()) continue;
            if (!reserve(
                    set.data().size() * (headerBytes + set.data().getFirst().size()))) {
                continue;
            }
            for (var data : set.data()) response.addRecord(record(target, type, set, data), Section.ADDITIONAL);
        }
    }

    /**
     * Adds the SOA record, which tells resolvers how long to cache the absence (RFC 2308), and returns {@code rcode}.
     */
    private int negative(int rcode) {
        var soa =
                Objects.requireNonNull(Objects.requireNonNull(zone.find(origin)).get(Type.SOA));
        var data = soa.data().getFirst();
        if (!reserve(RECORD_HEADER_BYTES + data.size())) response.getHeader().setFlag(Flags.TC);
        else response.addRecord(record(origin, Type.SOA, soa, data), Section.AUTHORITY);
        return rcode;
    }

    private static Record record(Name name, int type, RecordSet set, ByteString data) {
        return Record.newRecord(name, type, DClass.IN, set.ttlSeconds(), data.toByteArray());
    }
}
