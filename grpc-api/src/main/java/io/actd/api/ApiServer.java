package io.actd.api;

import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.actd.api.audit.AuditLog;
import io.actd.api.auth.Access;
import io.actd.api.call.CallChain;
import io.actd.api.call.MethodTable;
import io.actd.api.concurrency.ElectionService;
import io.actd.api.concurrency.Lines;
import io.actd.api.concurrency.LockService;
import io.actd.api.config.ApiConfig;
import io.actd.api.gateway.Gateway;
import io.actd.api.http.HttpPages;
import io.actd.api.http2.Http2Settings;
import io.actd.api.limit.ClientLimits;
import io.actd.api.limit.OpenCallBudget;
import io.actd.api.limit.WaitingCalls;
import io.actd.api.metrics.ApiMetrics;
import io.actd.api.rpc.GrpcCalls;
import io.actd.api.rpc.Reflection;
import io.actd.api.service.AuthService;
import io.actd.api.service.ClusterService;
import io.actd.api.service.HealthService;
import io.actd.api.service.KvService;
import io.actd.api.service.LeaseService;
import io.actd.api.service.MaintenanceService;
import io.actd.api.service.Proposer;
import io.actd.api.stream.Streams;
import io.actd.api.stream.WatchCalls;
import io.actd.environment.Memory;
import io.actd.member.MemberApi;
import io.actd.protocol.api.Rpc;
import io.actd.protocol.election.Elections;
import io.actd.protocol.health.HealthOuterClass;
import io.actd.protocol.lock.Locks;
import io.actd.socket.Acceptor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.http.javadsl.ConnectionContext;
import org.apache.pekko.http.scaladsl.settings.ServerSettings;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;

/** A bound client port. Serves from {@link Prepared#bind} until {@link #stop}. */
public final class ApiServer {
    private final Acceptor binding;
    private final ClientPort connections;
    private final CallChain chain;

    private ApiServer(Acceptor binding, ClientPort connections, CallChain chain) {
        this.connections = connections;
        this.binding = binding;
        this.chain = chain;
    }

    /** Everything clients can ask of a member, made ready before there is a port. */
    public static final class Prepared {
        private final ActorSystem<?> system;
        private final ServerSettings settings;
        private final CallChain chain;
        private final Materializer materializer;
        private final ApiConfig config;
        private final Duration patience;
        private final Memory memory;
        private final ClientLimits limits;
        private final WaitingCalls waiting = new WaitingCalls();
        private final GrpcCalls calls;
        private final HttpPages pages;

        private Prepared(
                ActorSystem<?> system,
                MemberApi member,
                ApiConfig config,
                ApiMetrics metrics,
                BooleanSupplier serving) {
            this.system = system;
            this.settings = HttpSettings.of(system, config);
            this.config = config;
            this.memory = member.memory();
            this.materializer = SystemMaterializer.get(system).materializer();
            this.limits = new ClientLimits(config.maxConnectionsPerAddress(), metrics);
            var access = new Access(member, config.login());
            var table = methods(system, member, access, config, metrics, serving, limits);
            var audit = config.audit() == null ? null : new AuditLog(config.audit(), access);
            this.chain = new CallChain(member, access::admit, metrics, system, config.electionTimeout(), audit);
            this.patience = system.settings().config().getDuration("actd.api.request-patience");
            this.calls = new GrpcCalls(
                    table,
                    chain,
                    config.maxReceiveBytes(),
                    materializer,
                    member.memory(),
                    limits,
                    patience,
                    config.reflection() ? new Reflection(system) : null);
            var gateway = config.gateway()
                    ? new Gateway(table, chain, config.maxReceiveBytes(), system, member.memory(), patience, waiting)
                    : null;
            this.pages = new HttpPages(member, config, metrics, materializer, gateway, serving);
        }

        /**
         * Binds and serves. The member must have found its place in the cluster before (spec MD-7).
         *
         * @param port 0 for any free one
         * @param context with TLS or without
         */
        public CompletionStage<ApiServer> bind(String networkInterface, int port, ConnectionContext context) {
            return bind(networkInterface, port, context, Traffic.ALL);
        }

        /** As {@link #bind(String, int, ConnectionContext)}, for one kind of traffic. */
        public CompletionStage<ApiServer> bind(
                String networkInterface, int port, ConnectionContext context, Traffic traffic) {
            var http2 = new Http2Settings(
                    new FrontDoor(calls, pages, materializer, context.isSecure(), traffic),
                    config.maxConcurrentStreams(),
                    system.settings().config().getInt("actd.api.idle-frames-per-second"),
                    config.pingInterval(),
                    config.pingTimeout(),
                    patience,
                    memory.of(Memory.Holder.CONNECTIONS),
                    limits,
                    materializer);
            var connections = new ClientPort(system.classicSystem(), settings, http2, context, waiting);
            try {
                var address = new InetSocketAddress(networkInterface, port);
                var binding = new Acceptor(
                        system.classicSystem(),
                        address,
                        settings.maxConnections(),
                        settings.backlog(),
                        connections::serve);
                return CompletableFuture.completedFuture(new ApiServer(binding, connections, chain));
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
        }
    }

    /**
     * Takes a good part of a second in a young process: best done while the member finds its place.
     *
     * @param serving whether all client ports accept connections; health checks fail while it is false
     */
    public static Prepared prepare(
            ActorSystem<?> system, MemberApi member, ApiConfig config, ApiMetrics metrics, BooleanSupplier serving) {
        return new Prepared(system, member, config, metrics, serving);
    }

    /** The port at which it listens; if port 0 was asked for, the port that the system chose. */
    public int port() {
        return binding.address().getPort();
    }

    private static MethodTable methods(
            ActorSystem<?> system,
            MemberApi member,
            Access access,
            ApiConfig config,
            ApiMetrics metrics,
            BooleanSupplier serving,
            ClientLimits limits) {
        var table = new MethodTable(services(), metrics);
        var dispatcher = system.dispatchers().lookup(DispatcherSelector.defaultDispatcher());
        var proposer = new Proposer(member, member, access, config.maxRequestBytes());
        new KvService(member, proposer, access, config, metrics, dispatcher).into(table);
        new LeaseService(member, proposer, access).into(table);
        new ClusterService(member, member, access, InstantSource.system()).into(table);
        new MaintenanceService(member, member, proposer, access, config, metrics).into(table);
        new AuthService(member, member, proposer, access, config.login()).into(table);
        new HealthService(serving).into(table);
        var openCalls = new OpenCallBudget(member.memory().of(Memory.Holder.OPEN_CALLS), limits);
        var lines = new Lines(member, member, member, proposer, access, openCalls);
        new LockService(lines).into(table);
        var watches = new WatchCalls(member, access, member.memory(), limits, member.listExecutor());
        new ElectionService(lines, watches).into(table);
        new Streams(member, member, watches, access, openCalls, config.maxRequestBytes()).into(table);
        table.requireComplete();
        return table;
    }

    private static List<ServiceDescriptor> services() {
        var services = new ArrayList<>(Rpc.getDescriptor().getServices());
        services.addAll(Locks.getDescriptor().getServices());
        services.addAll(Elections.getDescriptor().getServices());
        services.addAll(HealthOuterClass.getDescriptor().getServices());
        return services;
    }

    public InetSocketAddress address() {
        return binding.address();
    }

    /**
     * Ends open streams and waiting calls with {@code etcdserver: server stopped} (spec W-33), takes no new connection, lets running
     * unary calls finish within {@code grace}, then cuts what is left.
     */
    public CompletionStage<Done> stop(Duration grace) {
        chain.stop();
        return binding.unbind().thenCompose(unbound -> connections.terminate(grace));
    }
}
