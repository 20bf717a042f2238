package io.actd.extensions.standby;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Joiner;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.SavedText;
import io.actd.extensions.api.Url;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The flags of a standby.
 *
 * @param endpoints of the source; empty without {@code --standby-of}
 * @param requiresAuth whether this member refuses clients while authentication is off
 * @param protectsPorts whether strangers get no data from this member while authentication is off
 */
record StandbySettings(
        List<URI> endpoints,
        @Nullable Path caFile,
        @Nullable Path certificate,
        @Nullable Path key,
        String user,
        @Nullable Path passwordFile,
        Duration hashInterval,
        boolean forwardsWrites,
        boolean requiresAuth,
        boolean protectsPorts) {
    static StandbySettings of(Flags flags) {
        boolean requiresAuth = isSet(flags, "root-password-file");
        return new StandbySettings(
                flags.urls("standby-of").stream()
                        .map(url -> RpcClient.endpoint(url.text(), true))
                        .distinct()
                        .toList(),
                path(flags, "standby-cacert"),
                path(flags, "standby-cert"),
                path(flags, "standby-key"),
                flags.text("standby-user"),
                path(flags, "standby-password-file"),
                flags.duration("standby-hash-interval"),
                flags.bool("standby-forward-writes"),
                requiresAuth,
                (requiresAuth || protectsClients(flags)) && protectsPeers(flags));
    }

    private static boolean isSet(Flags flags, String name) {
        return flags.isDeclared(name) && !flags.isDefault(name);
    }

    private static boolean protectsClients(Flags flags) {
        return isSet(flags, "trusted-ca-file")
                && Stream.of("listen-client-urls", "listen-client-http-urls")
                        .flatMap(name -> flags.urls(name).stream())
                        .allMatch(Url::secure);
    }

    private static boolean protectsPeers(Flags flags) {
        if (isSet(flags, "peer-secret-file") || !isSet(flags, "listen-peer-urls")) return true;
        boolean requiresCertificates = isSet(flags, "peer-trusted-ca-file");
        return flags.urls("listen-peer-urls").stream()
                .allMatch(url -> url.isLocal() || (requiresCertificates && url.secure()));
    }

    private static @Nullable Path path(Flags flags, String name) {
        return flags.optional(name).map(Path::of).orElse(null);
    }

    void validate() {
        checkArgument(
                endpoints.stream().allMatch(url -> url.getScheme().startsWith("http")),
                "--standby-of takes only http and https URLs");
        checkArgument((certificate == null) == (key == null), "--standby-cert and --standby-key must be set together");
        checkArgument(
                user.isEmpty() == (passwordFile == null),
                "--standby-user and --standby-password-file must be set together");
        checkArgument(hashInterval.isPositive(), "--standby-hash-interval must be positive");
    }

    boolean isEnabled() {
        return !endpoints.isEmpty();
    }

    /** Only a standby may call this, because it loads gRPC's client transport, which actd-junit5 does not contain. */
    TlsOptions tls() {
        return new TlsOptions(caFile, certificate, key, false);
    }

    /** Returns the URLs of the source, separated by commas. */
    String source() {
        return Joiner.on(',').join(endpoints);
    }

    /** Reads the password from its file. Blocking I/O. */
    String password() {
        try {
            return passwordFile == null ? "" : SavedText.readPassword(passwordFile);
        } catch (IOException e) {
            throw new StandbyException("cannot read --standby-password-file: " + e);
        }
    }
}
