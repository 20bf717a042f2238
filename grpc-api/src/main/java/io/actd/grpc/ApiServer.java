package io.actd.grpc;

import io.actd.actors.member.MemberApi;
import io.actd.grpc.audit.AuditLog;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.CallPipeline;
import io.actd.grpc.call.MethodTable;
import io.actd.grpc.concurrency.ElectionService;
import io.actd.grpc.concurrency.LockService;
import io.actd.grpc.concurrency.WaitQueues;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.ApiConfig.ApiFeature;
import io.actd.grpc.gateway.Gateway;
import io.actd.grpc.http.HttpEndpoints;
import io.actd.grpc.limit.CallBudget;
import io.actd.grpc.limit.ClientLimits;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.plain.PlainApi;
import io.actd.grpc.rpc.GrpcHandler;
import io.actd.grpc.service.AuthService;
import io.actd.grpc.service.ClusterService;
import io.actd.grpc.service.ClusterStatusReporter;
import io.actd.grpc.service.ExtensionService;
import io.actd.grpc.service.HealthService;
import io.actd.grpc.service.KvService;
import io.actd.grpc.service.LeaseService;
import io.actd.grpc.service.LocalReads;
import io.actd.grpc.service.MaintenanceService;
import io.actd.grpc.service.Proposer;
import io.actd.grpc.service.TimeTravel;
import io.actd.grpc.service.UsageCalls;
import io.actd.grpc.stream.WatchService;
import io.actd.grpc.transport.ClientPort;
import io.actd.grpc.transport.ListenEndpoint;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.api.Auth;
import io.actd.protocol.api.Cluster;
import io.actd.protocol.api.KV;
import io.actd.protocol.api.Lease;
import io.actd.protocol.api.Maintenance;
import io.actd.protocol.api.Watch;
import io.actd.protocol.election.Election;
import io.actd.protocol.extension.Extension;
import io.actd.protocol.health.Health;
import io.actd.protocol.lock.Lock;
import java.io.IOException;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;

/** The client API of a member: gRPC, the JSON gateway, metrics and health endpoints. Thread-safe. */
public final class ApiServer {
    private final ActorSystem<?> system;
    private final ApiConfig config;
    private final MemoryBudgets memory;
    private final Materializer materializer;
    private final ClientLimits limits;
    private final CallPipeline pipeline;
    private final GrpcHandler grpcHandler;
    private final HttpEndpoints httpEndpoints;
    private final HealthService health;

    /**
     * Loads many classes, so call it while the member is still joining its cluster.
     *
     * @param serving whether all client ports accept connections; health checks fail while it is false
     */
    public ApiServer(
            ActorSystem<?> system, MemberApi member, ApiConfig config, ApiMetrics metrics, BooleanSupplier serving) {
        this.system = system;
        this.config = config;
        this.memory = member.memory();
        this.materializer = SystemMaterializer.get(system).materializer();
        this.limits = new ClientLimits(config.connections().maxPerAddress(), metrics);
        var access = new AccessControl(member, config.auth());
        this.health = new HealthService(serving);
        var table = registerServices(system, member, access, config, metrics, health, limits);
        var audit = config.audit() == null ? null : new AuditLog(config.audit(), access);
        this.pipeline = new CallPipeline(member, access::admit, metrics, system, config.electionTimeout(), audit);
        var timeout = system.settings().config().getDuration("actd.api.request-receive-timeout");
        this.grpcHandler = new GrpcHandler(
                table, pipeline, config.requests().maxReceiveBytes(), materializer, member, limits, timeout);
        var gateway = config.features().contains(ApiFeature.JSON_GATEWAY)
                ? new Gateway(table, pipeline, config.requests().maxReceiveBytes(), system, memory, timeout)
                : null;
        var plain = gateway == null
                ? null
                : new PlainApi(
                        table, pipeline, member, system, config.requests().maxRequestBytes(), timeout);
        this.httpEndpoints = new HttpEndpoints(member, config, metrics, materializer, gateway, plain, serving);
    }

    /**
     * Returns the whole API as one request handler, which any pekko-http server can serve. The handler never throws,
     * and its stage never fails.
     */
    public Function<HttpRequest, CompletionStage<HttpResponse>> handler(TrafficType traffic) {
        return new RequestRouter(grpcHandler, httpEndpoints, materializer, traffic);
    }

    /**
     * Serves the {@link #handler} on Netty. The member must have joined its cluster before (spec MD-7).
     *
     * @throws IOException if the address cannot be bound
     */
    public ClientPort bind(ListenEndpoint endpoint, TrafficType traffic) throws IOException {
        return new ClientPort(endpoint, handler(traffic), system, config, memory, limits);
    }

    private static MethodTable registerServices(
            ActorSystem<?> system,
            MemberApi member,
            AccessControl access,
            ApiConfig config,
            ApiMetrics metrics,
            HealthService health,
            ClientLimits limits) {
        var dispatcher = system.dispatchers().lookup(DispatcherSelector.defaultDispatcher());
        var proposer = new Proposer(member, member, access, config.requests().maxRequestBytes());
        var openCalls = CallBudget.forOpenCalls(member.memory(), limits);
        var waitQueues = new WaitQueues(member, member, member, proposer, access, openCalls);
        var watches =
                new WatchService(member, access, CallBudget.forWatches(member.memory(), limits), member.listExecutor());
        var table = new MethodTable(metrics);
        table.add(KV.description, new KvService(member, proposer, access, config, metrics, dispatcher));
        table.add(Watch.description, watches);
        table.add(Lease.description, new LeaseService(member, proposer, access, openCalls));
        table.add(Cluster.description, new ClusterService(member, member, access, InstantSource.system()));
        table.add(Maintenance.description, new MaintenanceService(member, member, proposer, access, config, metrics));
        table.add(Auth.description, new AuthService(member, member, proposer, access, config.auth()));
        table.add(Lock.description, new LockService(waitQueues));
        table.add(Election.description, new ElectionService(waitQueues, watches));
        table.add(
                Extension.description,
                new ExtensionService(
                        new UsageCalls(member, proposer, access),
                        new TimeTravel(member, proposer, access),
                        new LocalReads(member, member, access),
                        new ClusterStatusReporter(member, member, config, metrics)));
        table.add(Health.description, health);
        return table;
    }

    /** Tells the clients that watch the gRPC health service that this member is about to stop. */
    public void announceShutdown() {
        health.announceShutdown();
    }

    /**
     * Fails endless streams and blocking calls with {@code etcdserver: server stopped} (spec W-33). Call it after
     * {@link ClientPort#drain}, so that clients resume them on another member.
     */
    public void stop() {
        pipeline.stop();
    }
}
