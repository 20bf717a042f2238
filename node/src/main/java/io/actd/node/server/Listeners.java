package io.actd.node.server;

import io.actd.actors.api.ServiceStatus;
import io.actd.actors.api.ServiceStatus.Phase;
import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.pekkocluster.PekkoCluster;
import io.actd.extensions.api.KeyFileReport;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.NodeStatus;
import io.actd.extensions.api.TerminalText;
import io.actd.extensions.api.Url;
import io.actd.grpc.ApiServer;
import io.actd.grpc.TrafficType;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.ApiExtensions;
import io.actd.grpc.http.HttpEndpoints;
import io.actd.grpc.http.PageGuard;
import io.actd.grpc.http.PortGuard;
import io.actd.grpc.transport.ClientPort;
import io.actd.grpc.transport.ListenEndpoint;
import io.actd.grpc.transport.StatusGate;
import io.actd.node.config.NodeConfig;
import io.actd.node.metrics.NodeMetrics;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.requests.LimitReporter;
import io.actd.requests.RequestProcessor;
import io.actd.requests.memory.ClientMemory;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens and closes a member's listeners: first those for metrics and health, later those for clients (ADR 21). */
final class Listeners {
    private static final Logger log = LoggerFactory.getLogger(Listeners.class);
    /** The grace period for requests on the metrics and management ports. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

    /** The metrics ports get the memory budgets of a heap of this size, and so do the management ports. */
    private static final long HTTP_HEAP_BYTES = 32 << 20;

    private final ActorSystem<?> system;
    private final NodeConfig config;
    private final NodeMetrics metrics;
    private final Security security;
    private final ApiConfig apiConfig;
    private final Supplier<ServiceStatus> status;
    private final List<String> clientUrls = new CopyOnWriteArrayList<>();
    private final List<String> httpUrls = new CopyOnWriteArrayList<>();
    private final List<ClientPort> clientPorts = new CopyOnWriteArrayList<>();
    private final List<Supplier<CompletionStage<?>>> stops = new CopyOnWriteArrayList<>();
    /** Null until {@link #bindMember} is called. */
    private volatile @Nullable HttpEndpoints endpoints;

    /** Null without a management URL. */
    private volatile @Nullable ManagementRoutes management;

    private volatile boolean clientsOpen;

    Listeners(
            ActorSystem<?> system,
            NodeConfig config,
            NodeMetrics metrics,
            Security security,
            ApiExtensions extensions,
            Supplier<ServiceStatus> status) {
        this.status = status;
        this.system = system;
        this.config = config;
        this.metrics = metrics;
        this.security = security;
        this.apiConfig = config.api(security.auth(), extensions);
    }

    /**
     * Opens the metrics and health ports, before the member is ready (spec OP-30).
     *
     * @param waitReason the reason that {@code /health} reports until {@link #bindMember} is called
     */
    void openMetrics(Supplier<String> waitReason) throws StartupException {
        var pages = new PageGuard(apiConfig.httpAccess().originPolicy());
        openHttp(config.urls().metrics(), new MetricsHandler(system, pages, () -> endpoints, waitReason));
    }

    /** Opens the ports of Pekko Management, if any. */
    void openManagement() throws StartupException {
        if (config.urls().management().isEmpty()) return;
        var routes = new ManagementRoutes(system, new PortGuard(apiConfig));
        management = routes;
        openHttp(config.urls().management(), routes);
    }

    /** Opens ports without the API, which have the TLS settings and the limits of the client ports. */
    private void openHttp(List<Url> urls, Function<HttpRequest, CompletionStage<HttpResponse>> handler)
            throws StartupException {
        var limits = new LimitReporter(metrics.api(), Clock.system());
        // Separate budgets, so that an overloaded member still responds to probes.
        var memory = ClientMemory.of(MemoryBudgets.ofHeap(HTTP_HEAP_BYTES));
        open(
                urls,
                StatusGate.unrestricted(),
                endpoint -> new ClientPort(
                        endpoint, ClientPort.Handlers.ofHttp(handler), system, apiConfig, memory, limits),
                port -> stops.add(() -> port.stop(GRACE_PERIOD)));
    }

    /** Returns the request processor of the member, which its health endpoints use from now on. */
    RequestProcessor bindMember(MemberApi member, PekkoCluster gossip) {
        var processor = ApiServer.processor(system, member, apiConfig, metrics.api());
        metrics.bind(config, member, processor);
        endpoints =
                new HttpEndpoints(processor, apiConfig, metrics.api(), /* gateway= */ null, List.of(), this::isServing);
        var routes = management;
        if (routes != null) {
            var zone = config.member().reconfiguration().zone();
            routes.bind(processor, new ClusterMembersPage(member, gossip, zone));
        }
        return processor;
    }

    /** Returns the current figures for the extensions. It reads the key files, and so may block. */
    NodeStatus status(MemberSetup extensions) {
        int connections =
                clientPorts.stream().mapToInt(ClientPort::connectionCount).sum();
        var keyFiles = new KeyFileReport(Instant.now());
        security.checkKeyFiles(config, keyFiles);
        extensions.checkKeyFiles(keyFiles);
        return new NodeStatus(
                connections, metrics.member().pendingFsyncMillis(), keyFiles.certificates(), keyFiles.errors());
    }

    /** Returns whether all client ports are open, and no shutdown has begun. */
    private boolean isServing() {
        return clientsOpen && status.get().phase() != Phase.STOPPING;
    }

    /** Returns the result of {@code /readyz}, for Pekko Management's {@code /ready}. */
    CompletionStage<Boolean> isReady() {
        var current = endpoints;
        if (current == null) return CompletableFuture.completedFuture(false);
        // The host whitelist does not apply to https.
        return current.handle(HttpRequest.GET("https://localhost/readyz"))
                .thenApply(page -> page.status().isSuccess());
    }

    ApiServer prepareClients(RequestProcessor processor) {
        return new ApiServer(processor, apiConfig, metrics.api(), this::isServing);
    }

    /** Opens the client ports, but only for the status of the cluster. */
    void openStatus(ApiServer api) throws StartupException {
        api.statusGate().setStatusOnly(true);
        bindClients(api);
        log.atWarn()
                .addKeyValue("client-urls", clientUrls)
                .log("there is no leader; until there is one, the client ports serve only \"actdctl doctor\", "
                        + "\"actdctl cluster status\" and the console's overview");
    }

    private void bindClients(ApiServer api) throws StartupException {
        if (!clientPorts.isEmpty()) return;
        var urls = config.urls();
        clientUrls.addAll(open(
                urls.clients(),
                api.statusGate(),
                endpoint -> api.bind(endpoint, urls.http().isEmpty() ? TrafficType.ALL : TrafficType.GRPC),
                clientPorts::add));
        httpUrls.addAll(open(
                urls.http(), api.statusGate(), endpoint -> api.bind(endpoint, TrafficType.HTTP), clientPorts::add));
    }

    /**
     * Opens the client ports for all requests. Logs etcd's lines only afterwards, so a script that waits for them can
     * connect immediately.
     */
    void openClients(ApiServer api) throws StartupException {
        var urls = config.urls();
        api.statusGate().setStatusOnly(false);
        bindClients(api);
        clientsOpen = true;
        log.atInfo()
                .addArgument(new TerminalText("The member is ready to serve client requests."))
                .log("ready to serve client requests");
        logServing(clientUrls, urls.http().isEmpty() ? "grpc+http" : "grpc");
        logServing(httpUrls, "http");
        api.announce(urls.http().isEmpty() ? clientUrls : httpUrls);
    }

    private interface Binder {
        ClientPort bind(ListenEndpoint endpoint) throws IOException;
    }

    /** Returns the URLs with their actual ports. URLs that differ only in whether they use TLS share one socket. */
    private List<String> open(List<Url> urls, StatusGate gate, Binder binder, Consumer<ClientPort> onOpened)
            throws StartupException {
        var byAddress = urls.stream()
                .collect(Collectors.groupingBy(Listeners::address, LinkedHashMap::new, Collectors.toList()));
        var open = new ArrayList<String>();
        for (var shared : byAddress.values()) {
            var port = bind(shared, gate, binder);
            onOpened.accept(port);
            for (var url : shared) {
                open.add(url.unix() ? url.text() : url.scheme() + "://" + url.authority(port.port()));
            }
        }
        return open;
    }

    private static SocketAddress address(Url url) {
        return url.unix()
                ? UnixDomainSocketAddress.of(url.host())
                : new InetSocketAddress(url.host(), url.portNumber());
    }

    private ClientPort bind(List<Url> shared, StatusGate gate, Binder binder) throws StartupException {
        var url = shared.getFirst();
        boolean plaintext = !shared.stream().allMatch(Url::secure);
        boolean tls = shared.stream().anyMatch(Url::secure);
        Supplier<SslContext> context = () -> security.clients().orElseThrow().clientPort(gate.alpn());
        // Loads the native library now, and not on an event loop.
        if (tls) security.clients().orElseThrow().clientPort(ListenEndpoint.ALPN);
        try {
            return binder.bind(new ListenEndpoint(address(url), plaintext, tls ? context : null, gate));
        } catch (IOException e) {
            throw listenFailure(url, e);
        }
    }

    private static StartupException listenFailure(Url url, Exception cause) {
        var address = url.unix() ? "unix " + url.host() : "tcp " + url.host() + ":" + url.port();
        return new StartupException("listen " + address + ": " + cause.getMessage(), cause);
    }

    private static void logServing(List<String> urls, String traffic) {
        for (var url : urls) {
            log.atInfo()
                    .addArgument(new TerminalText("  Client URL      " + url))
                    .addKeyValue("traffic", traffic)
                    .addKeyValue("address", url.substring(url.indexOf("://") + 3))
                    .log(
                            url.startsWith("https:") || url.startsWith("unixs:")
                                    ? "serving client traffic securely"
                                    : "serving client traffic insecurely; this is strongly discouraged!");
        }
    }

    List<String> clientUrls() {
        return List.copyOf(clientUrls);
    }

    /** Closes the client ports of a member that has failed, as soon as the clients have been told to leave. */
    CompletionStage<?> abortClients() {
        return ClientDrain.onAll(clientPorts, port -> port.stop(Duration.ofMillis(100)));
    }

    /** Drains the client ports, and completes when they are closed and their calls have finished. */
    CompletionStage<Done> closeClients(MemberApi member, ApiServer api) {
        return new ClientDrain(system, member, api, clientPorts).run().handle((nothing, failure) -> Done.getInstance());
    }

    CompletionStage<Done> closeMetrics() {
        return ClientDrain.onAll(stops, Supplier::get).handle((nothing, failure) -> Done.getInstance());
    }
}
