package io.actd.registry.dns;

import com.google.protobuf.ByteString;
import io.actd.registry.dns.Zone.RecordSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.ExtendedFlags;
import org.xbill.DNS.Flags;
import org.xbill.DNS.HINFORecord;
import org.xbill.DNS.Header;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/** Answers queries as the authoritative server of one zone (RFC 1034 §4.3.2). Does no I/O. Thread-safe. */
final class Responder {
    /** The limit without EDNS (RFC 1035 §4.2.1). */
    private static final int PLAIN_UDP_BYTES = 512;

    /** The largest payload that the minimum MTU of IPv6 carries without fragmentation. */
    private static final int MAX_UDP_BYTES = 1232;

    /** A compressed name, type, class, TTL and length. */
    private static final int RECORD_HEADER_BYTES = 12;

    private static final int OPT_BYTES = 11;
    private static final int MAX_ALIASES = 8;

    private final Name origin;
    private final Supplier<@Nullable Zone> zones;
    private final DnsMetrics metrics;

    /** @param zones supplies the current zone, or null while queries must fail */
    Responder(Name origin, Supplier<@Nullable Zone> zones, DnsMetrics metrics) {
        this.origin = origin;
        this.zones = zones;
        this.metrics = metrics;
    }

    /** Returns the response to any packet, or null if it gets none. */
    byte @Nullable [] respond(byte[] packet, boolean udp) {
        var header = queryHeader(packet);
        if (header == null) {
            metrics.dropped();
            return null;
        }
        var response = new Message(header.getID());
        var query = parse(header, packet);
        var edns = query == null ? null : query.getOPT();
        int maxBytes = udp ? udpBytes(edns) : Message.MAXLENGTH;
        if (query != null) response.addRecord(query.getQuestion(), Section.QUESTION);

        int rcode;
        if (header.getOpcode() != Opcode.QUERY) rcode = Rcode.NOTIMP;
        else if (query == null) rcode = Rcode.FORMERR;
        else if (edns != null && edns.getVersion() != 0) rcode = Rcode.BADVERS;
        else rcode = answer(response, maxBytes - (edns == null ? 0 : OPT_BYTES));

        var flags = response.getHeader();
        flags.setFlag(Flags.QR);
        flags.setOpcode(header.getOpcode());
        flags.setRcode(rcode & 0xf);
        if (header.getFlag(Flags.RD)) flags.setFlag(Flags.RD);
        if (header.getFlag(Flags.CD)) flags.setFlag(Flags.CD);
        if (rcode == Rcode.NOERROR || rcode == Rcode.NXDOMAIN) flags.setFlag(Flags.AA);
        if (edns != null) {
            var opt = new OPTRecord(MAX_UDP_BYTES, rcode >> 4, 0, edns.getFlags() & ExtendedFlags.DO);
            response.addRecord(opt, Section.ADDITIONAL);
        }
        metrics.responded(Rcode.string(rcode), flags.getFlag(Flags.TC));
        return response.toWire();
    }

    /** Returns null for a response, because two servers that answered responses could do so forever. */
    private static @Nullable Header queryHeader(byte[] packet) {
        try {
            var header = new Header(packet);
            return header.getFlag(Flags.QR) ? null : header;
        } catch (IOException tooShort) {
            return null;
        }
    }

    /** Returns null if the query is malformed. Besides its question it may have the SOA of an IXFR, OPT and TSIG. */
    private static @Nullable Message parse(Header header, byte[] packet) {
        if (header.getCount(Section.QUESTION) != 1
                || header.getCount(Section.ANSWER) > 0
                || header.getCount(Section.AUTHORITY) > 1
                || header.getCount(Section.ADDITIONAL) > 2
                || header.getFlag(Flags.TC)) return null;
        try {
            var query = new Message(packet);
            long opts = query.getSection(Section.ADDITIONAL).stream()
                    .filter(record -> record.getType() == Type.OPT)
                    .count();
            return opts > 1 ? null : query; // RFC 6891 §6.1.1
        } catch (IOException | RuntimeException malformed) {
            return null;
        }
    }

    private static int udpBytes(@Nullable OPTRecord edns) {
        return edns == null ? PLAIN_UDP_BYTES : Math.clamp(edns.getPayloadSize(), PLAIN_UDP_BYTES, MAX_UDP_BYTES);
    }

    /** Adds the records to a response that has its question, and returns the response code. */
    private int answer(Message response, int maxBytes) {
        var question = response.getQuestion();
        int type = question.getType();
        if (question.getDClass() != DClass.IN || !question.getName().subdomain(origin)) return Rcode.REFUSED;
        if (type == Type.AXFR || type == Type.IXFR) return Rcode.REFUSED;
        var zone = zones.get();
        if (zone == null) return Rcode.SERVFAIL;
        int freeBytes = maxBytes - Header.LENGTH - question.getName().length() - 2 * Short.BYTES;
        return new Answer(zone, response, freeBytes).resolve(question.getName(), type);
    }

    /**
     * The sections of one response, within its size. dnsjava's own limit would omit a whole record set if a part of it
     * did not fit.
     */
    private final class Answer {
        private final Zone zone;
        private final Message response;
        private int freeBytes;

        Answer(Zone zone, Message response, int freeBytes) {
            this.zone = zone;
            this.response = response;
            this.freeBytes = freeBytes;
        }

        /** Follows aliases within the zone. The code is that of the last name (RFC 6604). */
        int resolve(Name first, int type) {
            var name = first;
            for (int aliases = 0; aliases <= MAX_ALIASES; aliases++) {
                var sets = find(name);
                if (sets == null) return negative(Rcode.NXDOMAIN);
                if (type != Type.A && type != Type.AAAA && type != Type.CNAME) return addAll(name, type, sets);
                // A name has either addresses or one alias.
                var hosts = sets.containsKey(Type.A) || sets.containsKey(Type.AAAA) ? null : sets.get(Type.CNAME);
                if (hosts == null) return type == Type.CNAME ? negative(Rcode.NOERROR) : addAll(name, type, sets);
                var host = hosts.data()
                        .get(ThreadLocalRandom.current().nextInt(hosts.data().size()));
                if (!(add(name, Type.CNAME, hosts, host) instanceof CNAMERecord alias)) return Rcode.NOERROR;
                name = alias.getTarget();
                if (type == Type.CNAME || !name.subdomain(origin)) return Rcode.NOERROR;
            }
            response.removeAllRecords(Section.ANSWER);
            return Rcode.SERVFAIL;
        }

        /** {@code _web._tcp.PARENT} has the SRV records of {@code web.PARENT} (RFC 2782). */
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

        /** Adds a record set in random order. */
        private int addAll(Name name, int type, Map<Integer, RecordSet> sets) {
            if (type == Type.ANY && !sets.isEmpty()) {
                response.addRecord(new HINFORecord(name, DClass.IN, 0, "RFC8482", ""), Section.ANSWER);
                return Rcode.NOERROR;
            }
            var set = sets.get(type);
            if (set == null) return negative(Rcode.NOERROR);
            var data = new ArrayList<>(set.data());
            var targets = new HashSet<Name>();
            for (int i = 0; i < data.size(); i++) {
                Collections.swap(data, i, ThreadLocalRandom.current().nextInt(i, data.size()));
                var record = add(name, type, set, data.get(i));
                if (record == null) return Rcode.NOERROR;
                if (record.getAdditionalName() != null) targets.add(record.getAdditionalName());
            }
            targets.forEach(this::addAddresses);
            return Rcode.NOERROR;
        }

        /** Adds a record to the answer section. If it does not fit, sets TC and returns null. */
        private @Nullable Record add(Name name, int type, RecordSet set, ByteString data) {
            if (!reserve(RECORD_HEADER_BYTES + data.size())) {
                response.getHeader().setFlag(Flags.TC);
                return null;
            }
            var record = record(name, type, set, data);
            response.addRecord(record, Section.ANSWER);
            return record;
        }

        private boolean reserve(int bytes) {
            if (bytes > freeBytes) return false;
            freeBytes -= bytes;
            return true;
        }

        /** Additional records that do not fit are omitted without TC (RFC 2181 §9). */
        private void addAddresses(Name target) {
            var sets = Objects.requireNonNullElse(zone.find(target), Map.<Integer, RecordSet>of());
            for (int type : List.of(Type.A, Type.AAAA)) {
                var set = sets.get(type);
                if (set == null) continue;
                int recordBytes = RECORD_HEADER_BYTES + set.data().getFirst().size();
                // A name beyond the first 16 KiB cannot be the target of a compression pointer, so each record may
                // repeat it.
                if (!reserve(set.data().size() * (target.length() - origin.length() + recordBytes))) continue;
                for (var data : set.data()) response.addRecord(record(target, type, set, data), Section.ADDITIONAL);
            }
        }

        /** The SOA record tells resolvers how long to cache the absence (RFC 2308). */
        private int negative(int rcode) {
            var soa = Objects.requireNonNull(
                    Objects.requireNonNull(zone.find(origin)).get(Type.SOA));
            var data = soa.data().getFirst();
            if (!reserve(RECORD_HEADER_BYTES + data.size()))
                response.getHeader().setFlag(Flags.TC);
            else response.addRecord(record(origin, Type.SOA, soa, data), Section.AUTHORITY);
            return rcode;
        }

        private static Record record(Name name, int type, RecordSet set, ByteString data) {
            return Record.newRecord(name, type, DClass.IN, set.ttlSeconds(), data.toByteArray());
        }
    }
}
