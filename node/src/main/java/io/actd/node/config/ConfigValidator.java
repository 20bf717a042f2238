package io.actd.node.config;

import io.actd.actors.peer.PeerMessage;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.TerminalText;
import io.actd.extensions.api.Url;
import io.actd.node.flag.FeatureGate;
import io.actd.node.flag.Flag;
import io.actd.node.flag.FlagValues;
import io.actd.node.tls.CipherSuites;
import io.actd.protocol.GoDuration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks rules V2 to V21 of spec operations.md §4. V1 and V6 are checked when values are parsed; V13, V17, V18 and V22
 * with the logging settings.
 */
public final class ConfigValidator {
    private static final Logger log = LoggerFactory.getLogger(ConfigValidator.class);
    private static final long MAX_ELECTION_MILLIS = 50_000;
    private static final long BIG_REQUEST_BYTES = 10L << 20;

    private final FlagValues settings;

    private ConfigValidator(FlagValues settings) {
        this.settings = settings;
    }

    /**
     * Validates the flags, and logs warnings about valid but questionable values.
     *
     * @throws ConfigException for the first rule that is violated
     */
    public static void check(FlagValues given) throws ConfigException {
        var settings = given.withExtensionDefaults();
        var validator = new ConfigValidator(settings);
        validator.checkAdvertisedClientUrls();
        validator.checkListenUrls();
        validator.checkAdvertiseUrls();
        validator.checkBootstrapMethod();
        validator.checkRaftTiming();
        new NodeConfigReader(settings).autoCompaction();
        validator.checkTlsVersions();
        validator.checkCertificates();
        validator.checkTlsFiles();
        new SecurityFlags(settings).checkIdentities();
        JwtSettings.parse(settings.text("auth-token"));
        validator.checkExtensions();
        validator.checkHttpUrls();
        validator.checkTracing();
        validator.checkCompactHashInterval();
        validator.checkFeatureGates();
        validator.checkLimits();
        validator.checkSupported();
        validator.checkClientCertAuthApplies();
        validator.warnAboutPlaintextUrls();
        validator.warnAboutValues();
        settings.deprecations().forEach(log::warn); // spec OP-9
    }

    /** Requires advertised client URLs if the listen URLs are set (V3). */
    private void checkAdvertisedClientUrls() throws ConfigException {
        if (settings.isSet("listen-client-urls") && !settings.isSet("advertise-client-urls")) {
            throw new ConfigException(
                    "--advertise-client-urls is required when --listen-client-urls is set explicitly");
        }
    }

    /** Requires an IP address, localhost or a Unix socket in each listen URL (V2). */
    private void checkListenUrls() throws ConfigException {
        for (var flag : List.of(
                "listen-peer-urls",
                "listen-client-urls",
                "listen-client-http-urls",
                "listen-metrics-urls",
                "listen-management-urls")) {
            for (var url : settings.urls(flag)) {
                if (!url.unix() && !url.host().equals("localhost") && !isAddress(url.host())) {
                    throw new ConfigException("expected IP in URL for binding (" + url + ")");
                }
            }
        }
    }

    /** Checks the form of the advertised peer and client URLs (V16). */
    private void checkAdvertiseUrls() throws ConfigException {
        checkAdvertiseUrls("initial-advertise-peer-urls", "must be \"host:port\"");
        checkAdvertiseUrls(
                "advertise-client-urls",
                "must be in the format \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\"");
    }

    private void checkAdvertiseUrls(String flag, String form) throws ConfigException {
        for (var url : settings.urls(flag)) {
            if (url.host().isEmpty()) {
                throw new ConfigException("--" + flag + " \"" + settings.text(flag) + "\" " + form
                        + " (unexpected empty host (" + url + "))");
            }
        }
    }

    /**
     * Allows only one way to find the initial members, and requires the discovery token and endpoints together (V4,
     * V5).
     */
    private void checkBootstrapMethod() throws ConfigException {
        var ways = Stream.of("initial-cluster", "discovery-endpoints", "discovery-srv")
                .filter(flag -> settings.isSet(flag) && !settings.text(flag).isEmpty())
                .count();
        if (ways > 1) {
            throw new ConfigException("multiple discovery or bootstrap flags are set. "
                    + "Choose one of \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"");
        }
        if (settings.text("discovery-token").isEmpty()
                != settings.text("discovery-endpoints").isEmpty()) {
            throw new ConfigException("both --discovery-token and --discovery-endpoints must be set");
        }
    }

    /**
     * Requires a positive heartbeat interval, and a bounded election timeout of at least five heartbeats (V7, V8, V9).
     */
    private void checkRaftTiming() throws ConfigException {
        for (var flag : List.of("heartbeat-interval", "election-timeout")) {
            if (settings.number(flag) == 0) throw new ConfigException("--" + flag + " must be >0 (set to 0ms)");
        }
        var heartbeat = settings.number("heartbeat-interval");
        var election = settings.number("election-timeout");
        if (election / 5 < heartbeat) {
            throw new ConfigException("--election-timeout[" + election
                    + "ms] should be at least as 5 times as --heartbeat-interval[" + heartbeat + "ms]");
        }
        if (election > MAX_ELECTION_MILLIS) {
            throw new ConfigException("--election-timeout[" + election + "ms] is too long, and should be set less than "
                    + MAX_ELECTION_MILLIS + "ms");
        }
    }

    /** Checks that the TLS versions are known, and agree with each other and with the cipher suites (V12). */
    private void checkTlsVersions() throws ConfigException {
        var min = settings.text("tls-min-version");
        var max = settings.text("tls-max-version");
        for (var version : List.of(min, max)) {
            if (!version.isEmpty() && !version.equals("TLS1.2") && !version.equals("TLS1.3")) {
                throw new ConfigException(
                        "unexpected TLS version \"" + version + "\" (must be one of: TLS1.2, TLS1.3)");
            }
        }
        if (min.equals("TLS1.3") && max.equals("TLS1.2")) {
            throw new ConfigException("min version (TLS1.3) is greater than max version (TLS1.2)");
        }
        if (min.equals("TLS1.3") && !settings.list("cipher-suites").isEmpty()) {
            throw new ConfigException("cipher suites cannot be configured when only TLS1.3 is enabled");
        }
        checkCipherSuites(settings.list("cipher-suites"), max);
    }

    private static void checkCipherSuites(List<String> suites, String maxVersion) throws ConfigException {
        for (var suite : suites) {
            if (!CipherSuites.isKnown(suite)) {
                throw new ConfigException("unexpected TLS cipher suite \"" + suite + "\"");
            }
            if (CipherSuites.find(suite).isEmpty()) {
                log.atWarn()
                        .addKeyValue("cipher-suite", suite)
                        .log("ignoring a cipher suite that this JVM does not support");
            }
        }
        if (suites.isEmpty() || !CipherSuites.usableWithTls12(suites).isEmpty()) return;
        var problem = "--cipher-suites names no TLS 1.2 suite that this JVM supports";
        if (maxVersion.equals("TLS1.2")) {
            throw new ConfigException(problem + ", and --tls-max-version excludes TLS 1.3");
        }
        log.warn("{}; only TLS 1.3 is enabled", problem);
    }

    /** Requires a certificate and a key, or {@code --auto-tls}, if a URL other than a peer URL uses TLS (V14). */
    private void checkCertificates() throws ConfigException {
        var complete = !settings.text("cert-file").isEmpty()
                && !settings.text("key-file").isEmpty();
        if (complete || settings.bool("auto-tls")) return;
        for (var flag : List.of("listen-client-urls", "listen-client-http-urls")) {
            for (var url : settings.urls(flag)) {
                if (url.secure()) {
                    throw new ConfigException("TLS key/cert (--cert-file, --key-file) must be provided for client url "
                            + url + " with HTTPS scheme");
                }
            }
        }
        for (var kind : List.of("metrics", "management")) {
            for (var url : settings.urls("listen-" + kind + "-urls")) {
                if (url.secure()) {
                    throw new ConfigException("client TLS key/cert (--cert-file, --key-file) must be provided for "
                            + kind + " secure url " + url);
                }
            }
        }
    }

    /**
     * Rejects TLS flags that are incomplete or exclude each other. Certificates and keys must be given in pairs (spec
     * OP-114).
     */
    private void checkTlsFiles() throws ConfigException {
        for (var side : List.of("", "client-", "peer-", "peer-client-")) {
            var key = settings.text(side + "key-file");
            var certificate = settings.text(side + "cert-file");
            if (key.isEmpty() != certificate.isEmpty()) {
                throw new ConfigException(
                        "KeyFile and CertFile must both be present[key: " + key + ", cert: " + certificate + "]");
            }
        }
        for (var allowed : List.of("client-cert-allowed-", "peer-cert-allowed-")) {
            if (!settings.list(allowed + "cn").isEmpty()
                    && !settings.list(allowed + "hostname").isEmpty()) {
                throw new ConfigException("--" + allowed + "cn and --" + allowed + "hostname are mutually exclusive");
            }
        }
        var secure =
                settings.urls("listen-peer-urls").stream().filter(Url::secure).findFirst();
        if (secure.isEmpty()) return;
        if (settings.text("peer-cert-file").isEmpty() && !settings.bool("peer-auto-tls")) {
            throw new ConfigException("cannot listen on TLS for " + secure.get().host() + ":"
                    + secure.get().port() + ": KeyFile and CertFile are not presented");
        }
    }

    /** Rejects a URL that is given for both gRPC and HTTP clients (V15). */
    private void checkHttpUrls() throws ConfigException {
        var grpc = settings.urls("listen-client-urls").stream().map(Url::text).toList();
        for (var url : settings.urls("listen-client-http-urls")) {
            if (grpc.contains(url.text())) {
                throw new ConfigException("cannot bind both --listen-client-urls and --listen-client-http-urls "
                        + "on the same url " + url);
            }
        }
    }

    /** Requires a sampling rate from 0 to a million if tracing is enabled (V19). */
    private void checkTracing() throws ConfigException {
        var rate = settings.number("distributed-tracing-sampling-rate");
        if (settings.bool("enable-distributed-tracing") && (rate < 0 || rate > 1_000_000)) {
            throw new ConfigException("distributed tracing configurition is not valid: " + "(sampling rate " + rate
                    + " is not within 0 and 1000000)");
        }
    }

    /** Requires a positive {@code --compact-hash-check-time} (V21). */
    private void checkCompactHashInterval() throws ConfigException {
        var time = settings.duration("compact-hash-check-time");
        if (time.isZero() || time.isNegative()) {
            throw new ConfigException("--compact-hash-check-time must be >0 (set to " + GoDuration.format(time) + ")");
        }
    }

    /** Checks that the two gates for lease checkpoints agree (spec operations.md §3). */
    private void checkFeatureGates() throws ConfigException {
        var gates = settings.gates();
        var persist = gates.getOrDefault(FeatureGate.LeaseCheckpointPersist, false);
        var checkpoint = gates.getOrDefault(FeatureGate.LeaseCheckpoint, false);
        if (persist && !checkpoint) {
            throw new ConfigException(
                    "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
        }
        if (checkpoint && !persist) {
            log.warn("LeaseCheckpointPersist=false has no effect: checkpoints are always persisted");
        }
    }

    /**
     * Rejects a request limit of 0, with which etcd never becomes ready, or one that admits requests too large to send
     * to a peer.
     */
    private void checkLimits() throws ConfigException {
        var request = settings.number("max-request-bytes");
        if (request == 0) throw new ConfigException("--max-request-bytes must be >0 (set to 0)");
        if (request > PeerMessage.MAX_COMMAND_BYTES) {
            throw new ConfigException("--max-request-bytes must be at most " + PeerMessage.MAX_COMMAND_BYTES
                    + " (set to " + request + ")");
        }
    }

    private void checkExtensions() throws ConfigException {
        try {
            for (var extension : settings.extensions()) extension.validate(settings);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Rejects the settings that actd does not support, because one that changes behaviour must never be silently
     * ignored.
     */
    private void checkSupported() throws ConfigException {
        for (var flag : settings.changedFlags()) {
            if (flag.support() == Flag.Support.REJECTED) {
                throw new ConfigException("--" + flag.name() + " is not supported yet");
            }
        }
    }

    /**
     * Rejects a member that is told to require certificates, but would serve other hosts without asking anybody for
     * one. The container image listens on such a URL by default.
     */
    private void checkClientCertAuthApplies() throws ConfigException {
        var urls = new ArrayList<>(settings.urls("listen-client-urls"));
        urls.addAll(settings.urls("listen-client-http-urls"));
        if (!settings.bool("client-cert-auth") || urls.stream().anyMatch(Url::secure)) return;
        for (var url : urls) {
            if (url.isLocal()) continue;
            throw new ConfigException("--client-cert-auth has no effect, because no client URL uses TLS: " + url
                    + " would serve anybody. Use https in --listen-client-urls and --advertise-client-urls,"
                    + " or remove --client-cert-auth");
        }
    }

    private void warnAboutPlaintextUrls() throws ConfigException {
        for (var url : settings.urls("listen-client-urls")) {
            if (url.secure()) continue;
            if (settings.isSet("cert-file") || settings.isSet("key-file")) {
                log.atWarn()
                        .addKeyValue("client-url", url.text())
                        .log("scheme is http or unix while key and cert files are"
                                + " present; ignoring key and cert files");
            }
            if (settings.bool("client-cert-auth")) {
                log.atWarn()
                        .addKeyValue("client-url", url.text())
                        .log("scheme is http or unix while --client-cert-auth is enabled;"
                                + " ignoring client cert auth for this URL");
            }
        }
    }

    /** Warns about values that etcd accepts, but that are probably mistakes (V20, spec operations.md §2.1). */
    private void warnAboutValues() {
        var ignored = JwtSettings.ignoredOptions(settings.text("auth-token"));
        if (!ignored.isEmpty()) {
            log.atWarn()
                    .addKeyValue("keys", ignored)
                    .log("ignored options of --auth-token; jwt has sign-method, pub-key, priv-key and ttl,"
                            + " and simple has only --auth-token-ttl");
        }
        if (settings.text("name").equals("default")) {
            log.atWarn()
                    .addKeyValue("name", "default")
                    .addArgument(TerminalText.HIDDEN) // it would greet everybody who runs actd without flags
                    .log("the member has the default name, set --name to tell members apart");
        }
        if (settings.number("max-txn-ops") == 0) {
            log.warn("--max-txn-ops=0 rejects every transaction that is not empty");
        }
        if (!List.of("", "basic", "extensive").contains(settings.text("metrics"))) {
            log.atWarn().addKeyValue("metrics", settings.text("metrics")).log("unknown level of metrics; using basic");
        }
        var cost = settings.number("bcrypt-cost");
        if (cost < 4 || cost > 31) {
            log.atWarn()
                    .addKeyValue("bcrypt-cost", cost)
                    .addKeyValue("default", 10)
                    .log("Use default bcrypt cost because the invalid bcrypt cost");
        }
        var request = settings.number("max-request-bytes");
        if (request > BIG_REQUEST_BYTES) {
            log.atWarn()
                    .addKeyValue("max-request-bytes", request)
                    .addKeyValue("max-request-size", BIG_REQUEST_BYTES)
                    .log("exceeded recommended request limit");
        }
    }

    /** Returns whether the host is an IP literal, which needs no DNS lookup. */
    private static boolean isAddress(String host) {
        return host.contains(":") ? host.matches("[0-9a-fA-F:.]+(%\\S+)?") : host.matches("(\\d{1,3}\\.){3}\\d{1,3}");
    }
}
