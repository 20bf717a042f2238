package io.actd.cli.actdctl;

import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthenticateResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A gRPC server that gives prepared responses. It stops after each test. */
public final class ScriptedServer implements AfterEachCallback {
    public static final Status NO_LEADER = Status.UNAVAILABLE.withDescription(EtcdError.NO_LEADER.text());
    public static final AuthenticateResponse TOKEN =
            AuthenticateResponse.newBuilder().setToken("t").build();

    private final NettyServerBuilder builder = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0));
    private final Map<String, ServerServiceDefinition.Builder> services = new HashMap<>();
    private Server server;

    /** Serves one response or status for each call, and repeats the last. Returns the number of calls. */
    @SuppressWarnings("unchecked")
    public <Q, R> AtomicInteger respond(MethodDescriptor<Q, R> method, Object... responses) {
        var calls = new AtomicInteger();
        services.computeIfAbsent(method.getServiceName(), ServerServiceDefinition::builder)
                .addMethod(method, (call, headers) -> {
                    var next = responses[Math.min(calls.getAndIncrement(), responses.length - 1)];
                    call.sendHeaders(new Metadata());
                    if (!(next instanceof Status)) call.sendMessage((R) next);
                    call.close(next instanceof Status status ? status : Status.OK, new Metadata());
                    return new ServerCall.Listener<>() {};
                });
        return calls;
    }

    public String start() throws IOException {
        services.values().forEach(service -> builder.addService(service.build()));
        server = builder.build().start();
        return "http://127.0.0.1:" + server.getPort();
    }

    public static RpcClient.Settings settings(String endpoint, String user) {
        var timeout = Duration.ofSeconds(60);
        return new RpcClient.Settings(
                List.of(URI.create(endpoint)),
                new TlsOptions(null, null, null, false),
                timeout,
                timeout,
                user,
                "secret",
                "");
    }

    @Override
    public void afterEach(ExtensionContext context) {
        server.shutdownNow();
    }
}
