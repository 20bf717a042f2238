package io.actd.grpc;

import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.ApiConfig.ConnectionLimits;
import io.actd.grpc.config.ApiConfig.HttpAccess;
import io.actd.grpc.config.ApiConfig.KeepAlive;
import io.actd.grpc.config.ApiExtensions;
import io.actd.requests.AuthConfig;
import io.actd.requests.RequestSettings;
import io.actd.statemachine.operation.Operation.RequestLimits;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** Builds an {@link ApiConfig} from the defaults of spec requests.md. A test assigns the fields that it needs. */
public final class TestApiConfig {
    public Duration electionTimeout = Duration.ofSeconds(1);
    public RequestLimits requests = new RequestLimits(1_572_864, 128, 2L << 30);
    public ConnectionLimits connections = new ConnectionLimits(
            ApiConfig.MAX_STREAMS, 0, new KeepAlive(Duration.ofSeconds(30), Duration.ofSeconds(15)));
    public HttpAccess httpAccess = new HttpAccess(Set.of(), Set.of("*"), Set.of());
    public ApiConfig.CertificateLogin certificateLogin = ApiConfig.CertificateLogin.AS_IN_ETCD;
    public boolean jsonGateway = true;
    public AuthConfig auth = AuthConfig.DEFAULTS;
    public ApiExtensions extensions = ApiExtensions.NONE;

    public static ApiConfig defaults(String serverVersion) {
        return new TestApiConfig().build(serverVersion);
    }

    public ApiConfig build(String serverVersion) {
        return new ApiConfig(
                new RequestSettings(
                        serverVersion, electionTimeout, requests, /* learnerReads= */ false, auth, List.of()),
                connections,
                httpAccess,
                certificateLogin,
                jsonGateway,
                extensions);
    }
}
