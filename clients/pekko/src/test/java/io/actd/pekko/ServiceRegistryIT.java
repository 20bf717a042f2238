package io.actd.pekko;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.client.Op;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.client.recipes.ServiceRegistry;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.InstanceValues;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.discovery.Discovery;
import org.apache.pekko.discovery.Lookup;
import org.apache.pekko.discovery.ServiceDiscovery.ResolvedTarget;
import org.apache.pekko.management.cluster.bootstrap.ClusterBootstrap;
import org.apache.pekko.management.javadsl.PekkoManagement;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every writer of the service registry against every reader, all with their default prefixes. DNS is read by Pekko's
 * {@code pekko-dns}. {@code ConsoleIT} shows the same {@link InstanceValues} to the console.
 */
@Tag("slow")
class ServiceRegistryIT {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Pattern PUBLISHED = Pattern.compile("\"address\":\"([^\"]+)\",\"published\":true");
    private static String url;
    private static ExternalMember member;
    private static ActorSystem system;
    private static Store store;
    private static ServiceRegistry registry;

    @BeforeAll
    static void start(@TempDir Path dir) {
        url = "http://127.0.0.1:" + Ports.free();
        var dns = "127.0.0.1:" + Ports.free();
        var command = new ArrayList<>(
                List.of("../../bin/actd", "--listen-dns-urls=dns://" + dns, "--health-check-networks=127.0.0.1/32"));
        command.addAll(MemberFlags.arguments(
                MemberFlags.of("m1", dir.resolve("m1"), url, "http://127.0.0.1:" + Ports.free())));
        member = new ExternalMember(command, Map.of(), dir.resolve("m1.log")).awaitReady();
        system = TestActorSystems.start(url, """
                actd.session-timeout = 60s
                pekko.actor.provider = local
                pekko.io.dns.async-dns { nameservers = ["%s"], search-domains = [], ndots = 1, resolve-timeout = 30s }
                """.formatted(dns));
        store = Store.connect(Settings.of(url).withTimeout(LONG));
        registry = new ServiceRegistry(store, LONG);
    }

    @AfterAll
    static void stop() {
        terminate(system);
        store.close();
        member.close();
    }

    @Test
    void instancesOfEveryWriter_areFoundByEveryReaderUnlessCritical() throws Exception {
        var name = "Order_Service.prod";
        registry.register(name, "10.0.0.1:80", Map.of("zone", "a"));
        ServiceRegistration.of(system, name, "fd00:0:0:0:0:0:0:2", 80)
                .toCompletableFuture()
                .get();
        actdctl("register", name, "10.0.0.3:80");
        store.put("/services/" + name + "/written-by-go", "{\"Op\":0,\"Addr\":\"10.0.0.4:80\",\"Metadata\":null}");
        var unchecked = List.of("10.0.0.1:80", "[fd00:0:0:0:0:0:0:2]:80", "10.0.0.3:80", "10.0.0.4:80");
        var checked = "10.0.0.5:80";
        try (var socket = new ServerSocket(Ports.free(), 1000, InetAddress.getLoopbackAddress())) {
            var target = "--target=127.0.0.1:" + socket.getLocalPort();
            actdctl("register", name, checked, "--tcp", target, "--interval=1s", "--failure-threshold=1");
            assertAllFind(
                    name, Stream.concat(unchecked.stream(), Stream.of(checked)).toList());
        }
        assertAllFind(name, unchecked);
    }

    @Test
    void foreignValues_areReadAlikeByEveryReader() throws Exception {
        int id = 0;
        for (var value : InstanceValues.INVALID) store.put("/services/mixed/" + id++, value);
        store.put("/services/mixed/nested/a", "{\"Addr\":\"10.3.0.1:80\"}");
        for (var value : InstanceValues.VALID.values()) store.put("/services/mixed/" + id++, value);
        assertAllFind("mixed", InstanceValues.VALID.keySet());
    }

    /** These answers do not fit in a datagram, so pekko-dns asks again over TCP. */
    @Test
    void manyInstances_areAllFoundByEveryReader() throws Exception {
        var name = "many";
        var hosts = IntStream.range(0, 500)
                .mapToObj(i -> "10.4." + i / 256 + "." + i % 256)
                .toList();
        hosts.stream()
                .map(host ->
                        store.async().put(Op.put("/services/" + name + "/" + host, "{\"Addr\":\"" + host + ":80\"}")))
                .toList()
                .forEach(put -> put.toCompletableFuture().join());
        assertAllFind(name, hosts.stream().map(host -> host + ":80").toList());
        assertFinds("A records", hosts, () -> lookup("pekko-dns", Lookup.create(name + ".actd.internal")));
    }

    @Test
    void namedPort_isFoundOnlyByItsNameWithBothMethods() throws Exception {
        ServiceRegistration.ofNamedPort(system, "shop", "admin", "10.5.0.1", 81)
                .toCompletableFuture()
                .get();
        ServiceRegistration.of(system, "shop", "10.5.0.1", 80)
                .toCompletableFuture()
                .get();
        assertAllFind("shop", List.of("10.5.0.1:80"));
        for (var method :
                Map.of("actd", "shop", "pekko-dns", "shop.actd.internal").entrySet()) {
            var tcp = Lookup.create(method.getValue()).withProtocol("tcp");
            assertEquals(List.of("10.5.0.1:81"), lookup(method.getKey(), tcp.withPortName("admin")));
            assertEquals(List.of(), lookup(method.getKey(), tcp.withPortName("other")));
        }
    }

    @Test
    void emptyServicePrefix_findsKeysOutsideTheRegistry() throws Exception {
        store.put("billing/a", "{\"Addr\":\"10.6.0.1:80\"}");
        var other = TestActorSystems.start(url, "pekko.actor.provider = local, actd.service-prefix = \"\"");
        try {
            var found = Discovery.get(other).loadServiceDiscovery("actd").lookup("billing", LONG);
            assertEquals(
                    "10.6.0.1:80",
                    address(found.toCompletableFuture().get().getAddresses().get(0)));
        } finally {
            terminate(other);
        }
    }

    /** Cluster Bootstrap of Pekko Management 1.1.1. */
    @ParameterizedTest
    @ValueSource(strings = {"", "port-name = management, service-name = Cart_1, service-namespace = prod"})
    void contactPoints_letClusterBootstrapFormOneCluster(String settings) {
        var nodes = new ArrayList<ActorSystem>();
        try {
            for (int port : Ports.free(2)) {
                var node = TestActorSystems.start("Order_Service", url, """
                        actd.session-timeout = 60s
                        pekko.discovery.method = actd
                        pekko.management.http { hostname = 127.0.0.1, port = %d }
                        pekko.management.cluster.bootstrap {
                          contact-point { filter-on-fallback-port = off, probe-interval = 200ms }
                          contact-point-discovery { interval = 200ms, stable-margin = 200ms, %s }
                        }
                        """.formatted(port, settings));
                nodes.add(node);
                PekkoManagement.get(node).start().toCompletableFuture().join();
                ServiceRegistration.ofContactPoint(node, "127.0.0.1", port);
                ClusterBootstrap.get(node).start();
            }
            for (var node : nodes) {
                Polling.await("two members", LONG, Duration.ofMillis(50), () -> Optional.of(
                                Cluster.get(node).state().members().size())
                        .filter(size -> size == 2));
            }
        } finally {
            nodes.forEach(ActorSystem::terminate);
            nodes.forEach(ServiceRegistryIT::terminate);
        }
    }

    private static void assertAllFind(String name, Collection<String> expected) throws Exception {
        var labels = (name + ".actd.internal").split("\\.", 2);
        var srv = Lookup.create(labels[1]).withPortName(labels[0]).withProtocol("tcp");
        assertFinds("the Java client", expected, () -> registry.addresses(name));
        assertFinds("Pekko Discovery", expected, () -> lookup("actd", Lookup.create(name)));
        assertFinds("SRV records", expected, () -> lookup("pekko-dns", srv));
        assertFinds("actdctl", expected, () -> PUBLISHED
                .matcher(actdctl("list", name, "-w", "json"))
                .results()
                .map(match -> match.group(1))
                .toList());
    }

    private static void assertFinds(String reader, Collection<String> expected, Supplier<List<String>> addresses) {
        var sorted = expected.stream().sorted().toList();
        Supplier<List<String>> found = () -> addresses.get().stream().sorted().toList();
        try {
            Polling.await(reader, LONG, Duration.ofMillis(100), () -> Optional.of(found.get())
                    .filter(sorted::equals));
        } catch (AssertionError timeout) {
            assertEquals(sorted, found.get(), reader);
            throw timeout;
        }
    }

    private static List<String> lookup(String method, Lookup lookup) {
        var found = Discovery.get(system).loadServiceDiscovery(method).lookup(lookup, LONG);
        return found.toCompletableFuture().join().getAddresses().stream()
                .map(ServiceRegistryIT::address)
                .toList();
    }

    private static String address(ResolvedTarget target) {
        var host =
                target.getAddress().map(InetAddress::getHostAddress).map(ip -> ip.contains(":") ? "[" + ip + "]" : ip);
        return host.orElse(target.host())
                + target.getPort().map(port -> ":" + port).orElse("");
    }

    private static String actdctl(String... arguments) {
        var command = new ArrayList<>(List.of(
                "../../bin/actdctl", "--endpoints=" + url, "--dial-timeout=30s", "--command-timeout=30s", "service"));
        command.addAll(List.of(arguments));
        try {
            var process = new ProcessBuilder(command).redirectErrorStream(true).start();
            var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.onExit().join().exitValue(), output);
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void terminate(ActorSystem system) {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().join();
    }
}
