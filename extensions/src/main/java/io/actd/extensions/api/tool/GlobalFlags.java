package io.actd.extensions.api.tool;

import static picocli.CommandLine.ScopeType.INHERIT;

import com.google.common.base.Suppliers;
import io.actd.extensions.api.SavedText;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.protocol.TokenFile;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The flags that all commands of {@code actdctl} share (spec ctl.md §1.1). */
public abstract class GlobalFlags extends CommandGroup {
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = INHERIT,
            description = "shows this help")
    boolean help;

    @Option(names = "--version", versionHelp = true, description = "prints the version")
    boolean version;

    @Option(names = "--endpoints", split = ",", description = "server endpoints (default 127.0.0.1:2379)")
    public List<String> endpoints = List.of("127.0.0.1:2379");

    @Option(
            names = {"-w", "--write-out"},
            description = "output format: fields, json, protobuf, simple or table (default simple)")
    String writeOut = "simple";

    @Option(names = "--hex", description = "prints bytes and IDs in hexadecimal")
    public boolean hex;

    @Option(names = "--dial-timeout", description = "timeout for connecting (default 2s)")
    String dialTimeout = "2s";

    @Option(names = "--command-timeout", description = "timeout for short-running commands (default 5s)")
    @Nullable
    String commandTimeout;

    @Option(names = "--cacert", description = "CA bundle for verifying servers")
    @Nullable
    String cacert;

    @Option(names = "--cert", description = "client certificate file")
    @Nullable
    String cert;

    @Option(names = "--key", description = "private key of the client certificate")
    @Nullable
    public String key;

    @Option(names = "--insecure-skip-tls-verify", description = "skips verification of server certificates")
    boolean skipVerify;

    @Option(
            names = "--insecure-transport",
            fallbackValue = "true",
            description = "uses plaintext for endpoints without a scheme (default true)")
    boolean insecureTransport = true;

    @Option(names = "--user", description = "NAME[:PASSWORD]; prompts for a missing password")
    public String user = "";

    @Option(names = "--password", description = "password, unless given in --user")
    String password = "";

    @Option(names = "--password-file", description = "file with the password of --user")
    @Nullable
    String passwordFile;

    @Option(names = "--token-file", description = "file with a token to use instead of a user; may change at any time")
    @Nullable
    String tokenFile;

    @Option(names = "--auth-jwt-token", description = "JWT to use instead of a user and password")
    String jwtToken = "";

    @Option(
            names = {"-d", "--discovery-srv"},
            description = "domain whose SRV records list the endpoints")
    String discoverySrv = "";

    @Option(names = "--discovery-srv-name", description = "suffix of the SRV service name")
    String discoverySrvName = "";

    private @Nullable FlagVariables variables;

    /** A command may connect several times, but a pipe can be read only once. */
    private final Supplier<String> savedPassword = Suppliers.memoize(this::readPasswordFile);

    private final Supplier<TokenFile> savedToken = Suppliers.memoize(this::openTokenFile);

    public final PasswordPrompt passwords = new PasswordPrompt();

    public OutputStream out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16);

    @Option(names = "--debug", description = "accepted for compatibility with etcdctl; has no effect")
    boolean debug;

    /** Accepted for compatibility with etcdctl; has no effect. */
    @Option(names = "--insecure-discovery")
    boolean insecureDiscovery;

    // These are accepted for compatibility with etcdctl, and have no effect.
    @Option(names = "--keepalive-time")
    String keepAliveTime = "";

    @Option(names = "--keepalive-timeout")
    String keepAliveTimeout = "";

    @Option(names = "--max-request-bytes")
    long maxRequestBytes;

    @Option(names = "--max-recv-bytes")
    long maxReceiveBytes;

    /**
     * Returns the endpoints that the SRV records of a domain list.
     *
     * @param name the suffix of the service's name; may be empty
     * @throws CommandException if there are none
     */
    protected abstract List<String> discoverEndpoints(String name, String domain);

    /** Reads the variables that set flags. It must be called before a command runs. */
    protected final FlagVariables readVariables(CommandSpec root, Map<String, String> environment) {
        variables = new FlagVariables(root, environment);
        return variables;
    }

    public FlagVariables variables() {
        return Objects.requireNonNull(variables);
    }

    public Duration timeout() {
        return timeoutOr(Duration.ofSeconds(5));
    }

    /** Returns the timeout of a request that visits all keys or records, of which a store may have many millions. */
    public Duration scanTimeout() {
        return timeoutOr(Duration.ofMinutes(5));
    }

    /** Returns the value of {@code --command-timeout}, or the default of a command if it is not set. */
    public Duration timeoutOr(Duration unset) {
        return commandTimeout == null ? unset : GoText.duration("command-timeout", commandTimeout);
    }

    /** Fails if a file is missing, even if the endpoints need no certificates. */
    private TlsOptions tls() {
        if ((cert == null) != (key == null)) {
            throw CommandException.badArguments("KeyFile and CertFile must both be present[key: "
                    + (key == null ? "" : key) + ", cert: " + (cert == null ? "" : cert) + "]");
        }
        return new TlsOptions(file("cacert", cacert), file("cert", cert), file("key", key), skipVerify);
    }

    private static @Nullable Path file(String flag, @Nullable String name) {
        if (name == null) return null;
        if (name.isEmpty()) throw CommandException.badArguments("empty string is passed to --" + flag + " option");
        if (Files.exists(Path.of(name))) return Path.of(name);
        throw CommandException.badArguments("open " + name + ": no such file or directory");
    }

    private String readPasswordFile() {
        if (user.isEmpty()) throw CommandException.badArguments("--password-file needs --user");
        if (!password.isEmpty() || !jwtToken.isEmpty()) {
            throw CommandException.badArguments(
                    "--password-file cannot be combined with --password or --auth-jwt-token");
        }
        try {
            var saved = SavedText.readPassword(Objects.requireNonNull(file("password-file", passwordFile)));
            if (saved.isEmpty()) throw new IOException(passwordFile + ": the file is empty");
            return saved;
        } catch (IOException e) {
            throw CommandException.badArguments("--password-file: " + CommandRunner.reason(e));
        }
    }

    private TokenFile openTokenFile() {
        if (!user.isEmpty() || !password.isEmpty() || passwordFile != null || !jwtToken.isEmpty()) {
            throw CommandException.badArguments(
                    "--token-file cannot be combined with --user, --password, --password-file or --auth-jwt-token");
        }
        try {
            return new TokenFile(Objects.requireNonNull(file("token-file", tokenFile)));
        } catch (IOException e) {
            throw CommandException.badArguments("--token-file: " + CommandRunner.reason(e));
        }
    }

    public RpcClient.Settings settings() {
        var token = tokenFile == null ? null : savedToken.get();
        var name = user;
        var secret = password;
        int colon = user.indexOf(':');
        if (passwordFile != null) {
            secret = savedPassword.get();
        } else if (password.isEmpty() && colon >= 0) {
            name = user.substring(0, colon);
            secret = user.substring(colon + 1);
        } else if (password.isEmpty() && !user.isEmpty() && jwtToken.isEmpty()) {
            password = passwords.read("Password: "); // a command may connect several times
            secret = password;
        }
        return new RpcClient.Settings(
                urls(), tls(), GoText.duration("dial-timeout", dialTimeout), timeout(), name, secret, jwtToken, token);
    }

    /** Settings that never authenticate, and wait for at most the dial timeout without reconnecting. */
    RpcClient.Settings probeSettings() {
        return new RpcClient.Settings(
                urls(), tls(), Duration.ZERO, GoText.duration("dial-timeout", dialTimeout), "", "", "");
    }

    /** The endpoints as the user wrote them, or as the SRV records list them. */
    public List<String> endpoints() {
        return discoverySrv.isEmpty() ? endpoints : discoverEndpoints(discoverySrvName, discoverySrv);
    }

    public List<URI> urls() {
        return endpoints().stream().map(String::strip).map(this::url).toList();
    }

    public URI url(String endpoint) {
        try {
            boolean plain = insecureTransport && cacert == null && cert == null && !skipVerify;
            return RpcClient.endpoint(endpoint, plain);
        } catch (IllegalArgumentException e) {
            throw CommandException.badArguments(String.valueOf(e.getMessage()));
        }
    }
}
