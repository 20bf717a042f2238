package io.actd.node.flag;

import io.actd.extensions.Extensions;
import io.actd.extensions.api.AutoJoin;
import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.Extension;
import io.actd.extensions.api.FlagSyntax;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.Url;
import io.actd.grpc.metrics.MetricRegistry;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.protocol.GoDuration;
import io.actd.requests.service.RpcMethods;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * The values of all flags, from any source. Values are type-checked when set, so reading one as its declared type never
 * fails. Not thread-safe while being populated; read-only afterwards.
 */
public final class FlagValues implements Flags {
    private final FlagTable table;
    private final Map<String, String> given = new HashMap<>();
    /** The names, current or deprecated, under which values were set, in order. */
    final Set<FlagTable.Name> usedNames = new LinkedHashSet<>();
    /** The deprecated gate flags in the syntax of {@code --feature-gates}, each followed by a comma. */
    private final StringBuilder deprecatedGates = new StringBuilder();

    public FlagValues(FlagTable table) {
        this.table = table;
    }

    /**
     * Sets a flag. A deprecated name sets the flag or feature gate that replaced it, unless that is set too.
     *
     * @throws BadValueException if the value is invalid for the flag's type
     */
    void set(FlagTable.Name named, String value) throws BadValueException {
        named.type().check(value);
        usedNames.add(named);
        if (named.gate() != null) deprecatedGates.append(named.gate() + "=" + value + ",");
        if (named.flag() != null && !isOverridden(named)) given.put(named.flag(), value);
    }

    /** Returns whether this is a deprecated name of a flag whose current name was set. */
    boolean isOverridden(FlagTable.Name named) {
        return named.isDeprecated()
                && usedNames.stream().anyMatch(used -> used.name().equals(named.flag()));
    }

    /** Returns the extensions whose flags these values include. */
    public List<Extension> extensions() {
        return table.extensions;
    }

    /** Returns a copy in which the defaults that the extensions have for these values count as set. */
    public FlagValues withExtensionDefaults() throws ConfigException {
        var copy = new FlagValues(table);
        copy.given.putAll(given);
        copy.usedNames.addAll(usedNames);
        copy.deprecatedGates.append(deprecatedGates);
        try {
            for (var extension : extensions()) copy.given.putAll(extension.defaults(this));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
        return copy;
    }

    /**
     * Returns the URL to advertise if none is set. As in etcd, a member that listens on all addresses advertises the
     * address of its default route.
     */
    String defaultAdvertisedUrl(String listenFlag, String advertiseFlag) {
        var urls = urls(listenFlag);
        var localhost = table.get(advertiseFlag).defaultValue();
        if (urls.isEmpty() || !urls.getFirst().host().equals("0.0.0.0")) return localhost;
        var listen = urls.getFirst();
        try (var socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress("203.0.113.1", 9)); // sends nothing; RFC 5737 reserves the address
            return listen.scheme() + "://" + socket.getLocalAddress().getHostAddress() + ":" + listen.port();
        } catch (IOException noRoute) {
            return localhost;
        }
    }

    /**
     * Returns the peer URLs to advertise. The default stays {@code localhost} if {@code --initial-cluster} names that.
     */
    public List<Url> advertisedPeerUrls() {
        var flag = "initial-advertise-peer-urls";
        if (isSet(flag) || text("initial-cluster").contains(text(flag))) return urls(flag);
        try {
            return Url.parseList(defaultAdvertisedUrl("listen-peer-urls", flag));
        } catch (BadValueException noAddress) {
            return urls(flag);
        }
    }

    /** Returns the mode with which an extension replaces manual membership; empty if none does. */
    public Optional<AutoJoin> autoJoin() {
        return extensions().stream()
                .flatMap(extension -> extension.autoJoin(this).stream())
                .findFirst();
    }

    @Override
    public boolean isDeclared(String name) {
        return table.find(name).isPresent();
    }

    @Override
    public boolean isSet(String name) {
        return given.containsKey(table.get(name).name());
    }

    @Override
    public boolean isDefault(String name) {
        return text(name).equals(table.get(name).defaultValue());
    }

    public List<Flag> changedFlags() {
        return table.flags().stream().filter(f -> !isDefault(f.name())).toList();
    }

    /** Returns a warning for each deprecated name that was set. */
    public List<String> deprecations() {
        var warnings = new ArrayList<String>();
        for (var used : usedNames) {
            if (!used.isDeprecated()) continue;
            var successor = used.gate() == null ? used.flag() : "feature-gates=" + used.gate() + "=true|false";
            warnings.add("--" + used.name()
                    + (successor == null
                            ? " has no successor and is ignored"
                            : " is deprecated, use --" + successor + " instead"));
        }
        return warnings;
    }

    @Override
    public String text(String name) {
        return given.getOrDefault(name, table.get(name).defaultValue());
    }

    @Override
    public boolean bool(String name) {
        return read(name, FlagSyntax::parseBool);
    }

    @Override
    public long number(String name) {
        return read(name, FlagType::parseLong);
    }

    @Override
    public Duration duration(String name) {
        return read(name, GoDuration::parse);
    }

    @Override
    public List<String> list(String name) {
        var text = text(name);
        if (text.isEmpty()) return List.of();
        return Arrays.stream(text.split(",")).map(String::trim).toList();
    }

    @Override
    public Optional<String> optional(String name) {
        return Optional.of(text(name)).filter(t -> !t.isEmpty());
    }

    /** Returns the state of every feature gate, taking deprecated gate flags into account. */
    public Map<FeatureGate, Boolean> gates() {
        return Map.copyOf(read("feature-gates", text -> FeatureGate.parse(deprecatedGates + text)));
    }

    private interface Reader<T> {
        T read(String text) throws BadValueException;
    }

    private <T> T read(String name, Reader<T> reader) {
        try {
            return reader.read(text(name));
        } catch (BadValueException e) {
            throw new IllegalStateException("--" + name + " was not checked", e);
        }
    }

    /** Returns the methods that a member with the default flags serves, for the tests that cover all of them. */
    public static RpcMethods defaultMethods() {
        var environment = new Environment(
                Clock.system(), new SystemDisk(), new Random(), new Failpoints(), MemoryBudgets.ofHeap(1 << 30));
        return MemberSetup.of(Extensions.ALL, new FlagValues(FlagTable.load()), new MetricRegistry(), environment)
                .forApi()
                .methods();
    }
}
