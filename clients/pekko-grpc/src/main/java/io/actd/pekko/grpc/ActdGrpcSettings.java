package io.actd.pekko.grpc;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigUtil;
import io.actd.protocol.TokenFile;
import io.grpc.Channel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.grpc.GrpcClientSettings;
import org.jspecify.annotations.Nullable;

/**
 * Creates the settings of the generated clients.
 *
 * <pre>{@code
 * KVClient kv = KVClient.create(ActdGrpcSettings.fromConfig("store", system), system);
 * }</pre>
 *
 * <p>Such a client uses all members that discovery finds, accepts responses of any size, and sends the token. It
 * repeats a call only if a member has rejected the token or has refused the call, so never one that may have had an
 * effect. All other errors reach the caller as an {@link io.grpc.StatusRuntimeException}.
 */
public final class ActdGrpcSettings {
    /** gRPC allows no shorter interval. */
    private static final int KEEP_ALIVE_SECONDS = 10;

    private static final int KEEP_ALIVE_TIMEOUT_SECONDS = 3;

    private ActdGrpcSettings() {}

    /**
     * Reads {@code pekko.grpc.client."name"}, which has the settings of Pekko gRPC and those of
     * {@code actd.grpc-client}. Blocks while it reads the files that they name.
     *
     * <p>{@code withChannelBuilderOverrides} would replace what this method adds. Pass it
     * {@code settings.channelBuilderOverrides().andThen(...)}.
     *
     * @throws com.typesafe.config.ConfigException if there is no such client, or a setting has the wrong type
     * @throws IllegalArgumentException if the settings contradict each other, or a file is unreadable or malformed
     */
    public static GrpcClientSettings fromConfig(String name, ClassicActorSystemProvider system) {
        var root = system.classicSystem().settings().config();
        return fromConfig(root.getConfig(clientPath(name)), system);
    }

    /**
     * Like {@link #fromConfig(String, ClassicActorSystemProvider)}, for settings that are not in the configuration of
     * the actor system.
     *
     * @param client the settings of one client, such as {@code host}. Those that it lacks have their defaults
     */
    public static GrpcClientSettings fromConfig(Config client, ClassicActorSystemProvider system) {
        var root = system.classicSystem().settings().config();
        var config =
                client.withFallback(root.getConfig("actd.grpc-client")).withFallback(root.getConfig(clientPath("*")));
        var settings = GrpcClientSettings.fromConfig(config, system);
        if (!settings.backend().equals("netty")) {
            throw new IllegalArgumentException("backend must be netty: the other one would ignore actd's settings");
        }
        var tls = PemSslContext.of(config.getConfig("tls"), settings);
        var tokens = tokens(config);
        return settings.withChannelBuilderOverrides(builder -> {
            if (tls != null) builder.sslContext(tls);
            return builder.maxInboundMessageSize(Integer.MAX_VALUE)
                    .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                    .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .intercept(new RetryInterceptor(tokens));
        });
    }

    private static String clientPath(String name) {
        return ConfigUtil.joinPath("pekko", "grpc", "client", name);
    }

    /** Returns what creates the token source of a channel, or null without credentials. */
    private static @Nullable Function<Channel, TokenSource> tokens(Config config) {
        var user = config.getString("user");
        var password = config.getString("password");
        var file = config.getString("token-file");
        if (user.isEmpty() != password.isEmpty()) {
            throw new IllegalArgumentException("user and password must be set together");
        }
        if (file.isEmpty()) return user.isEmpty() ? null : channel -> new Login(channel, user, password);
        if (!user.isEmpty()) throw new IllegalArgumentException("set either user and password, or token-file");
        try {
            var source = new FileToken(new TokenFile(Path.of(file)));
            return channel -> source;
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the token file: " + e, e);
        }
    }
}
