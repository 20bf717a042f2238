package io.actd.extensions.registry.dns;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonToken;
import com.google.common.base.Splitter;
import com.google.common.net.InetAddresses;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.actd.extensions.registry.dns.Zone.Owner;
import io.actd.extensions.registry.dns.Zone.Rdata;
import io.actd.protocol.naming.Address;
import io.actd.protocol.naming.InstanceKey;
import io.actd.protocol.naming.InstanceValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.DNSOutput;
import org.xbill.DNS.MXRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * Converts keys and values to the records that they publish. A path is a key without its prefix. Methods throw
 * {@link IllegalArgumentException} with the reason, and without the value, if either is invalid.
 */
final class RecordParser {
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    private static final Set<String> FIELDS =
            Set.of("host", "port", "priority", "weight", "ttl", "text", "mail", "targetstrip");

    private static final String NOT_AN_OBJECT = "the value is not a JSON object";
    private static final int DEFAULT_PRIORITY = 10;
    private static final int DEFAULT_WEIGHT = 1;
    private static final int MAX_UINT16 = 0xffff;
    private static final int MAX_STRING_BYTES = 255;
    private static final int MAX_TEXT_BYTES = 4096;

    /**
     * @param name a host name, or the name that the zone gives to an IP address
     * @param record of the type A, AAAA or CNAME
     */
    private record Host(Name name, Rdata record) {}

    private final Name origin;
    private final Name addresses;

    /** CoreDNS keeps the addresses of the origin below this name. */
    private final Name apexAddresses;

    private final long ttlSeconds;

    RecordParser(Name origin, long ttlSeconds) {
        this.origin = origin;
        this.addresses = name("addr", origin);
        this.apexAddresses = name("apex.dns", origin);
        this.ttlSeconds = ttlSeconds;
    }

    /** Returns the SOA and NS records. No secondary server reads the serial and the timers. */
    List<Owner> apex(String nameServer) {
        var host = host(
                Address.isIpAddress(nameServer) || Address.isHostName(nameServer) ? nameServer : "localhost",
                ttlSeconds);
        var mailbox = name("hostmaster", origin);
        var soa = new SOARecord(origin, DClass.IN, 0, host.name(), mailbox, 1, 3600, 600, 86_400, ttlSeconds);
        var records = List.of(
                rdata(Type.SOA, ttlSeconds, soa.rdataToWireCanonical()),
                rdata(Type.NS, ttlSeconds, host.name().toWireCanonical()));
        return withTarget(List.of(new Owner(origin, records)), host);
    }

    /** Reads {@code NAME/ID} with a value of etcd's naming package, such as {@code {"Addr":"10.0.0.7:80"}}. */
    List<Owner> instance(String path, ByteString value) {
        var address = Address.parse(InstanceValue.address(value.toStringUtf8()));
        var host = host(address.host(), ttlSeconds);
        int port = address.port();
        var records = port == 0 ? List.of(host.record()) : List.of(host.record(), srv(host, port, Map.of()));
        return withTarget(List.of(new Owner(serviceName(path), records)), host);
    }

    /**
     * Reads the key {@code NAME/ID} of a check's state, which keeps a service without passing instances in existence.
     */
    List<Owner> checkState(String path) {
        return List.of(new Owner(serviceName(path), List.of()));
    }

    /**
     * Reads {@code internal/actd/web/a} with a value of CoreDNS's etcd plugin, such as
     * {@code {"host":"10.0.0.7","port":80}}. The records belong to that name, also without its first
     * {@code targetstrip} labels, which external-dns chooses at random. The other names up to the origin inherit them.
     * Returns nothing for another zone.
     *
     * @param leased limits the TTL to the default, so that caches do not keep the record long after its lease
     */
    List<Owner> coreDns(String path, ByteString value, boolean leased) {
        var name = unreserved(name(path, Name.root));
        if (!name.subdomain(origin)) return List.of();
        var fields = fields(value);
        long ownTtl = number(fields, "ttl", (int) ttlSeconds, Integer.MAX_VALUE);
        long ttl = leased ? Math.min(ownTtl, ttlSeconds) : ownTtl;
        var hostText = fields.getOrDefault("host", "");
        var host = hostText.isEmpty() ? null : host(hostText, ttl);
        var records = coreDnsRecords(fields, host, ttl);
        int strip = number(fields, "targetstrip", 0, MAX_UINT16);
        return withTarget(withAncestors(name, records, host, strip), host);
    }

    /** Returns the records that a value of CoreDNS defines, which are at least one. */
    private List<Rdata> coreDnsRecords(Map<String, String> fields, @Nullable Host host, long ttl) {
        int port = number(fields, "port", 0, MAX_UINT16);
        var text = fields.getOrDefault("text", "");
        boolean mail = Boolean.parseBoolean(fields.get("mail"));
        var records = new ArrayList<Rdata>(2);
        if (host != null) {
            // A resolver that had cached an alias would look for the MX record at its target.
            if (!mail || host.record().type() != Type.CNAME) records.add(host.record());
            if (mail) records.add(mx(host, fields));
            if (port != 0) records.add(srv(host, port, fields));
        }
        if (!text.isEmpty()) records.add(txt(text, ttl));
        if (records.isEmpty()) throw new IllegalArgumentException("the value has neither host nor text");
        return records;
    }

    /** Returns the name and its ancestors up to the origin, each with the records that it owns or inherits. */
    private List<Owner> withAncestors(Name name, List<Rdata> records, @Nullable Host host, int strip) {
        var owners = new ArrayList<>(List.of(new Owner(name, records)));
        var inherited = records.stream().map(Rdata::asInherited).toList();
        var withoutAlias =
                inherited.stream().filter(record -> record.type() != Type.CNAME).toList();
        for (int skip = 1; skip <= name.labels() - origin.labels(); skip++) {
            var ancestor = new Name(name, skip);
            boolean apex = ancestor.equals(origin);
            boolean own = skip == strip || (apex && name.subdomain(apexAddresses));
            // An alias would hide the SOA and NS records from resolvers, or point to itself.
            boolean takesAlias = !apex && host != null && !host.name().equals(ancestor);
            owners.add(new Owner(ancestor, own ? records : takesAlias ? inherited : withoutAlias));
        }
        return owners;
    }

    /**
     * Returns the owners, plus one for the host if that is an IP address. The target of an SRV, MX or NS record is a
     * name, so an IP address needs one that resolves.
     */
    private static List<Owner> withTarget(List<Owner> owners, @Nullable Host host) {
        var all = new ArrayList<>(owners);
        if (host != null && host.record().type() != Type.CNAME) all.add(new Owner(host.name(), List.of(host.record())));
        return List.copyOf(all);
    }

    private Host host(String text, long ttl) {
        if (Address.isIpAddress(text)) {
            var address = InetAddresses.forString(text).getAddress();
            var name = name(HexFormat.of().formatHex(address), addresses);
            return new Host(name, rdata(address.length == 4 ? Type.A : Type.AAAA, ttl, address));
        }
        if (!Address.isHostName(text)) {
            throw new IllegalArgumentException("the host is neither an IP address nor a host name");
        }
        var name = name(text.replaceFirst("\\.$", ""), Name.root);
        return new Host(name, rdata(Type.CNAME, ttl, name.toWireCanonical()));
    }

    private static Rdata srv(Host host, int port, Map<String, String> fields) {
        int priority = number(fields, "priority", DEFAULT_PRIORITY, MAX_UINT16);
        int weight = number(fields, "weight", DEFAULT_WEIGHT, MAX_UINT16);
        var srv = new SRVRecord(Name.root, DClass.IN, 0, priority, weight, port, host.name());
        return rdata(Type.SRV, host.record().ttlSeconds(), srv.rdataToWireCanonical());
    }

    private static Rdata mx(Host host, Map<String, String> fields) {
        int preference = number(fields, "priority", DEFAULT_PRIORITY, MAX_UINT16);
        var mx = new MXRecord(Name.root, DClass.IN, 0, preference, host.name());
        return rdata(Type.MX, host.record().ttlSeconds(), mx.rdataToWireCanonical());
    }

    private static Rdata txt(String text, long ttl) {
        var bytes = ByteString.copyFromUtf8(text);
        if (bytes.size() > MAX_TEXT_BYTES) {
            throw new IllegalArgumentException("text exceeds " + MAX_TEXT_BYTES + " bytes");
        }
        var out = new DNSOutput();
        for (int from = 0; from < bytes.size(); from += MAX_STRING_BYTES) {
            out.writeCountedString(bytes.substring(from, Math.min(from + MAX_STRING_BYTES, bytes.size()))
                    .toByteArray());
        }
        return rdata(Type.TXT, ttl, out.toByteArray());
    }

    private static Rdata rdata(int type, long ttl, byte[] data) {
        return new Rdata(type, ttl, ByteString.copyFrom(data), false);
    }

    private Name serviceName(String path) {
        var name = name(InstanceKey.parse(path).service(), origin);
        if (name.equals(origin)) throw new IllegalArgumentException("the key does not end with NAME/ADDRESS");
        return unreserved(name);
    }

    /**
     * Returns the name, or throws if it is one of those that are reserved for addresses. Otherwise a key could add
     * addresses to the SRV targets of another service.
     */
    private Name unreserved(Name name) {
        if (name.subdomain(addresses) && !name.equals(addresses)) {
            throw new IllegalArgumentException("names below " + addresses + " are reserved");
        }
        return name;
    }

    /**
     * Converts the path of a key to a DNS name. Both {@code prod/web} and {@code web.prod} become
     * {@code web.prod.PARENT}.
     */
    private static Name name(String path, Name parent) {
        var name = parent;
        try {
            for (var segment : Splitter.on('/').omitEmptyStrings().split(path)) {
                // These have a meaning in the syntax of zone files.
                if (segment.equals("@") || segment.contains("\\") || segment.endsWith(".")) {
                    throw new TextParseException();
                }
                name = Name.fromString(segment, name);
            }
            return name;
        } catch (TextParseException e) {
            throw new IllegalArgumentException("not a valid DNS name", e);
        }
    }

    /**
     * Parses a field as an integer from 0 to {@code max}, or returns the default if it is not set. As in Go, 0 means
     * that the field is not set.
     */
    private static int number(Map<String, String> fields, String name, int defaultValue, int max) {
        var number = Ints.tryParse(fields.getOrDefault(name, "0"));
        if (number == null || number < 0 || number > max) {
            throw new IllegalArgumentException(name + " is not an integer from 0 to " + max);
        }
        return number == 0 ? defaultValue : number;
    }

    /** Returns the known fields as text, without building the others. As in Go, the case of their names is ignored. */
    private static Map<String, String> fields(ByteString value) {
        try (var parser = JSON.createParser(value.newInput())) {
            if (parser.nextToken() != JsonToken.START_OBJECT) throw new IllegalArgumentException(NOT_AN_OBJECT);
            var fields = new HashMap<String, String>();
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                var name = parser.currentName().toLowerCase(Locale.ROOT);
                var token = parser.nextToken();
                if (!FIELDS.contains(name) || token == JsonToken.VALUE_NULL) {
                    parser.skipChildren();
                } else if (name.equals("mail")
                        ? token.isBoolean()
                        : token == JsonToken.VALUE_STRING || token.isNumeric()) {
                    fields.put(name, parser.getText());
                } else {
                    throw new IllegalArgumentException(name + " has the wrong type");
                }
            }
            if (parser.nextToken() != null) throw new IllegalArgumentException(NOT_AN_OBJECT);
            return fields;
        } catch (IOException e) {
            throw new IllegalArgumentException(NOT_AN_OBJECT, e);
        }
    }
}
