package io.actd.extensions.registry.dns;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.ExtendedFlags;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Header;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * Answers queries as the authoritative server of one zone (RFC 1034 §4.3.2). Never blocks. Thread-safe.
 *
 * @param zones supplies the current zone, or null while queries must fail
 */
record Responder(Name origin, int maxUdpBytes, HostResolver hosts, Supplier<@Nullable Zone> zones, DnsMeters metrics) {
    /** The limit without EDNS (RFC 1035 §4.2.1). */
    private static final int PLAIN_UDP_BYTES = 512;

    /** The size of queries that is advertised: what the minimum MTU of IPv6 carries without fragmentation. */
    private static final int ACCEPTED_UDP_BYTES = 1232;

    private static final int OPT_BYTES = 11;

    /**
     * Handles any packet, and returns whether it gets a response.
     *
     * @param sender takes the response at once, or on another thread if a host name must be resolved first
     */
    boolean respond(byte[] packet, boolean udp, Consumer<byte[]> sender) {
        var header = queryHeader(packet);
        if (header == null) {
            metrics.droppedPackets.inc();
            return false;
        }
        var response = new Message(header.getID());
        var query = parse(header, packet);
        var edns = query == null ? null : query.getOPT();
        int maxBytes = udp ? udpBytes(edns) : Message.MAXLENGTH;
        if (query != null) response.addRecord(query.getQuestion(), Section.QUESTION);

        CompletableFuture<Integer> rcode;
        if (header.getOpcode() != Opcode.QUERY) rcode = completedFuture(Rcode.NOTIMP);
        else if (query == null) rcode = completedFuture(Rcode.FORMERR);
        else if (edns != null && edns.getVersion() != 0) rcode = completedFuture(Rcode.BADVERS);
        else rcode = answer(response, maxBytes - (edns == null ? 0 : OPT_BYTES));

        // A waiting query does not keep its EDNS options in memory.
        Integer ednsFlags = edns == null ? null : edns.getFlags();
        rcode.whenComplete((code, failure) ->
                sender.accept(toWire(response, failure == null ? code : Rcode.SERVFAIL, header, ednsFlags)));
        return true;
    }

    private byte[] toWire(Message response, int rcode, Header query, @Nullable Integer ednsFlags) {
        var flags = response.getHeader();
        flags.setFlag(Flags.QR);
        flags.setOpcode(query.getOpcode());
        flags.setRcode(rcode & 0xf);
        if (query.getFlag(Flags.RD)) flags.setFlag(Flags.RD);
        if (query.getFlag(Flags.CD)) flags.setFlag(Flags.CD);
        if (rcode == Rcode.NOERROR || rcode == Rcode.NXDOMAIN) flags.setFlag(Flags.AA);
        if (ednsFlags != null) {
            var opt = new OPTRecord(ACCEPTED_UDP_BYTES, rcode >> 4, 0, ednsFlags & ExtendedFlags.DO);
            response.addRecord(opt, Section.ADDITIONAL);
        }
        metrics.responses.with(Rcode.string(rcode)).inc();
        if (flags.getFlag(Flags.TC)) metrics.truncatedResponses.inc();
        return response.toWire();
    }

    /**
     * Returns the header of a query, or null if the packet is too short. Returns null for a response, because two
     * servers that answered responses could do so forever.
     */
    private static @Nullable Header queryHeader(byte[] packet) {
        try {
            var header = new Header(packet);
            return header.getFlag(Flags.QR) ? null : header;
        } catch (IOException tooShort) {
            return null;
        }
    }

    /**
     * Parses a query, and returns null if it is malformed. Besides its question it may have the SOA of an IXFR, OPT and
     * TSIG.
     */
    private static @Nullable Message parse(Header header, byte[] packet) {
        if (header.getCount(Section.QUESTION) != 1
                || header.getCount(Section.ANSWER) > 0
                || header.getCount(Section.AUTHORITY) > 1
                || header.getCount(Section.ADDITIONAL) > 2
                || header.getFlag(Flags.TC)) {
            return null;
        }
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

    private int udpBytes(@Nullable OPTRecord edns) {
        return edns == null ? PLAIN_UDP_BYTES : Math.clamp(edns.getPayloadSize(), PLAIN_UDP_BYTES, maxUdpBytes);
    }

    /** Adds the records to a response that has its question, and returns the response code. */
    private CompletableFuture<Integer> answer(Message response, int maxBytes) {
        var question = response.getQuestion();
        int type = question.getType();
        if (question.getDClass() != DClass.IN || !question.getName().subdomain(origin)) {
            return completedFuture(Rcode.REFUSED);
        }
        if (type == Type.AXFR || type == Type.IXFR) return completedFuture(Rcode.REFUSED);
        var zone = zones.get();
        if (zone == null) return completedFuture(Rcode.SERVFAIL);
        int freeBytes = maxBytes - Header.LENGTH - question.getName().length() - 2 * Short.BYTES;
        return new Answer(origin, zone, hosts, response, freeBytes).resolve(question.getName(), type);
    }
}
