package io.actd.grpc;

import io.actd.actors.member.MemberApi;
import io.actd.grpc.auth.PasswordHasher;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.HttpHandler;
import io.actd.grpc.gateway.Gateway;
import io.actd.grpc.http.HttpEndpoints;
import io.actd.grpc.metrics.ApiMetrics;
import io.actd.grpc.rpc.GrpcHandler;
import io.actd.grpc.transport.ClientPort;
import io.actd.grpc.transport.ListenEndpoint;
import io.actd.grpc.transport.RequestClassifier;
import io.actd.grpc.transport.StatusGate;
import io.actd.requests.RequestProcessor;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;

/** The client API of a member: gRPC, the JSON gateway, metrics and health endpoints. Thread-safe. */
public final class ApiServer {
    private final ApiConfig config;

    private final Materializer materializer;
    private final RequestClassifier classifier;
    private final RequestProcessor processor;
    private final GrpcHandler grpcHandler;
    private final List<HttpHandler> httpHandlers;
    private final HttpEndpoints httpEndpoints;
    private final StatusGate statusGate;

    /**
     * Creates the handlers, without opening a port. This loads many classes, so call it while the member is still
     * joining its cluster.
     *
     * @param serving whether all client ports accept connections; health checks fail while it is false
     */
    public ApiServer(RequestProcessor processor, ApiConfig config, ApiMetrics metrics, BooleanSupplier serving) {
        this.config = config;
        this.processor = processor;
        this.materializer = SystemMaterializer.get(processor.system()).materializer();
        var methods = config.extensions().methods();
        this.classifier = new RequestClassifier(processor, methods);
        this.grpcHandler = new GrpcHandler(processor, methods, materializer, serving);
        var gateway = config.jsonGateway() ? new Gateway(processor, methods, materializer) : null;
        this.httpHandlers = gateway == null
                ? List.of()
                : config.extensions().httpHandlers().stream()
                        .map(handler -> handler.apply(processor))
                        .toList();
        this.httpEndpoints = new HttpEndpoints(processor, config, metrics, gateway, httpHandlers, serving);
        this.statusGate = new StatusGate(methods.all(), methods.byJsonPath(), httpHandlers);
    }

    /** Returns the gate for the endpoints of the client ports. */
    public StatusGate statusGate() {
        return statusGate;
    }

    /** Returns the handler for all requests but gRPC calls. It never throws, and its stage never fails. */
    Function<HttpRequest, CompletionStage<HttpResponse>> httpHandler(TrafficType traffic) {
        return new RequestRouter(grpcHandler, httpEndpoints, materializer, traffic);
    }

    /**
     * Serves the API on Netty. Until the member has joined its cluster, the endpoint must serve only the status (spec
     * MD-7).
     *
     * @throws IOException if the address cannot be bound
     */
    public ClientPort bind(ListenEndpoint endpoint, TrafficType traffic) throws IOException {
        var grpc = traffic == TrafficType.HTTP ? null : grpcHandler;
        return new ClientPort(
                endpoint,
                new ClientPort.Handlers(httpHandler(traffic), grpc, classifier),
                processor.system(),
                config,
                processor.memory(),
                processor.limits());
    }

    /** Creates the request processor of a member that has opened its store. */
    public static RequestProcessor processor(
            ActorSystem<?> system, MemberApi member, ApiConfig config, ApiMetrics metrics) {
        var passwords = new PasswordHasher(config.requests().auth().bcryptCost(), system);
        var listeners = config.extensions().callListeners();
        var externalTokens = config.extensions().externalTokens();
        return new RequestProcessor(system, member, config.requests(), passwords, metrics, listeners, externalTokens);
    }

    /** Lets the handlers of extensions log where they are served, once the ports with these URLs are open. */
    public void announce(List<String> httpUrls) {
        httpHandlers.forEach(handler -> handler.onListening(httpUrls));
    }

    /** Tells the clients that watch the gRPC health service that this member is about to stop. */
    public void announceShutdown() {
        grpcHandler.announceShutdown();
    }

    /**
     * Fails endless streams and blocking calls with {@code etcdserver: server stopped} (spec W-33). Call it after
     * {@link ClientPort#drain}, so that clients resume them on another member.
     */
    public void stop() {
        processor.stop();
    }
}
