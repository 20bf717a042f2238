package io.actd.node.config;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberConfig.AutoCompaction;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.Url;
import io.actd.grpc.config.ApiExtensions;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.FlagTable;
import io.actd.node.flag.FlagValues;
import io.actd.node.flag.UsageException;
import io.actd.node.log.LogSettings;
import io.actd.node.tls.TlsSettings;
import io.actd.persistence.identity.MemberIds;
import io.actd.requests.AuthConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the exact error messages of spec operations.md §4. */
class ConfigValidatorTest {
    private static FlagValues settings(String args) throws Exception {
        return CommandLine.parse(FlagTable.load(), args.isEmpty() ? List.of() : List.of(args.split(" ")));
    }

    private static NodeConfig config(String args) throws Exception {
        var settings = settings(args);
        ConfigValidator.check(settings);
        return NodeConfig.of(settings);
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://0.0.0.0:1", "http://10.0.0.1:1", "http://127.0.0.1:1,http://[::]:2"})
    void clientCertAuthWithoutAnyTlsUrl_isRejectedIfOtherHostsCanConnect(String urls) {
        var refused = assertThrows(ConfigException.class, () -> withClientCertAuth(urls));
        assertTrue(refused.getMessage().startsWith("--client-cert-auth has no effect"), refused::getMessage);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"http://localhost:1", "http://[::1]:1", "unix://a:1", "https://0.0.0.0:1,http://10.0.0.1:2"})
    void clientCertAuthWithLocalOrTlsUrls_isAccepted(String urls) {
        assertDoesNotThrow(() -> withClientCertAuth(urls));
    }

    @Test
    void auditLogWithDefaultFlags_makesRequestsWaitInsteadOfDroppingLines() throws Exception {
        assertEquals("wait", settings("--audit-log=audit.json").text("audit-log-overflow"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --client-cert-user=uri --trusted-ca-file=ca    | --client-cert-user requires --client-cert-auth and
            --client-cert-auth-http --client-cert-auth     | --client-cert-auth-http requires --client-cert-auth and
            --client-cert-allowed-uri=spiffe://a/b         | --client-cert-allowed-uri requires --trusted-ca-file
            --peer-cert-allowed-uri=spiffe://a/b           | --peer-cert-allowed-uri requires --peer-trusted-ca-file
            --peer-cert-allowed-uri=example.org/actd       | --peer-cert-allowed-uri: "example.org/actd" is neither
            """)
    void identityFlagThatCannotWork_isRejected(String flags, String error) {
        var refused = assertThrows(ConfigException.class, () -> ConfigValidator.check(settings(flags)));
        assertTrue(refused.getMessage().startsWith(error), refused.getMessage());
    }

    private static void withClientCertAuth(String urls) throws Exception {
        ConfigValidator.check(settings("--client-cert-auth --cert-file=c --key-file=k --trusted-ca-file=ca"
                + " --advertise-client-urls=http://a:1 --listen-client-urls=" + urls));
    }

    // Among these rules is §5.6 of the Raft paper: the heartbeat interval must be far below the election timeout.
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                // V2, V3
                "--listen-peer-urls=http://example.com:1|expected IP in URL for binding (http://example.com:1)",
                "--listen-peer-urls=http://:1|expected IP in URL for binding (http://:1)",
                "--listen-client-urls=http://127.0.0.1:1|--advertise-client-urls is"
                        + " required when --listen-client-urls is set explicitly",
                // V4, V5
                "--initial-cluster=a=http://a:1 --discovery-srv=x|multiple discovery or bootstrap flags"
                        + " are set. Choose one of \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"",
                "--discovery-token=x|both --discovery-token and --discovery-endpoints must be set",
                "--discovery-endpoints=x|both --discovery-token and --discovery-endpoints must be set",
                // V7, V8, V9
                "--heartbeat-interval=0|--heartbeat-interval must be >0 (set to 0ms)",
                "--election-timeout=0|--election-timeout must be >0 (set to 0ms)",
                "--election-timeout=400|--election-timeout[400ms] should be at"
                        + " least as 5 times as --heartbeat-interval[100ms]",
                "--election-timeout=60000|--election-timeout[60000ms] is too long, and should be set less than 50000ms",
                // V10, V11
                "--auto-compaction-mode=foo|unknown auto-compaction-mode \"foo\"",
                "--auto-compaction-mode=|undefined auto-compaction-mode",
                "--auto-compaction-retention=foo|error parsing CompactionRetention: time: invalid duration \"foo\"",
                // V12
                "--tls-min-version=TLS1.1|unexpected TLS version \"TLS1.1\" (must be one of: TLS1.2, TLS1.3)",
                "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2|min version"
                        + " (TLS1.3) is greater than max version (TLS1.2)",
                "--tls-min-version=TLS1.3 --cipher-suites=x|cipher suites cannot"
                        + " be configured when only TLS1.3 is enabled",
                // V14
                "--advertise-client-urls=http://a:1"
                        + " --listen-client-urls=https://127.0.0.1:1|TLS key/cert (--cert-file,"
                        + " --key-file) must be provided for client url https://127.0.0.1:1 with"
                        + " HTTPS scheme",
                "--listen-metrics-urls=https://127.0.0.1:1|client TLS key/cert (--cert-file,"
                        + " --key-file) must be provided for metrics secure url https://127.0.0.1:1",
                "--listen-management-urls=https://127.0.0.1:1|client TLS key/cert (--cert-file,"
                        + " --key-file) must be provided for management secure url https://127.0.0.1:1",
                "--service-prefix=/services|--service-prefix must end with a slash (set to \"/services\")",
                "--listen-dns-urls=http://127.0.0.1:53|--listen-dns-urls http://127.0.0.1:53:"
                        + " expected dns://IP:PORT, udp://IP:PORT or tcp://IP:PORT",
                "--listen-dns-urls=dns://host:53|--listen-dns-urls dns://host:53:"
                        + " expected dns://IP:PORT, udp://IP:PORT or tcp://IP:PORT",
                "--listen-dns-urls=dns://[::1]:53 --dns-domain=a..b|--dns-domain must be a"
                        + " domain name of at most 200 characters (set to \"a..b\")",
                "--listen-dns-urls=udp://[::1]:53 --dns-ttl=1.5s|--dns-ttl must be"
                        + " whole seconds from 0s to 24h (set to 1.5s)",
                "--listen-dns-urls=udp://[::1]:53"
                        + " --dns-max-udp-bytes=511|--dns-max-udp-bytes must be from 512 to"
                        + " 65507 (set to 511)",
                "--listen-dns-urls=udp://[::1]:53"
                        + " --dns-recursors=::1,host|--dns-recursors host: expected IP or"
                        + " IP:PORT",
                "--listen-dns-urls=tcp://[::1]:53"
                        + " --dns-coredns-prefix=/|--dns-coredns-prefix and --service-prefix"
                        + " must not overlap",
                "--listen-management-urls=http://host:1|expected IP in URL for binding (http://host:1)",
                // V15
                "--advertise-client-urls=http://a:1 --listen-client-urls=http://127.0.0.1:1"
                        + " --listen-client-http-urls=http://127.0.0.1:1|cannot bind both --listen-client-urls"
                        + " and --listen-client-http-urls on the same url http://127.0.0.1:1",
                // V16
                "--initial-advertise-peer-urls=http://:1|--initial-advertise-peer-urls"
                        + " \"http://:1\" must be \"host:port\" (unexpected empty host (http://:1))",
                "--advertise-client-urls=http://:1|--advertise-client-urls \"http://:1\" must"
                        + " be in the format \"host:port\", \"unix:/path/to/socket\" or"
                        + " \"unixs:/path/to/socket\" (unexpected empty host (http://:1))",
                // V19, V21
                "--enable-distributed-tracing --distributed-tracing-sampling-rate=-1|distributed tracing"
                        + " configurition is not valid: (sampling rate -1 is not within 0 and 1000000)",
                "--compact-hash-check-time=0|--compact-hash-check-time must be >0 (set to 0s)",
                "--feature-gates=LeaseCheckpoint=false,LeaseCheckpointPersist=true|enabling feature gate"
                        + " LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
                // limits
                "--initial-cluster=a|--initial-cluster is malformed: empty URL given for \"a\"",
                "--max-request-bytes=0|--max-request-bytes must be >0 (set to 0)",
                "--max-request-bytes=267386881|--max-request-bytes must be at most 267386880 (set to 267386881)",
                // never dropped silently
                "--discovery-fallback=proxy|--discovery-fallback is not supported yet",
                // OP-118
                "--auth-token=foo|--auth-token: expected simple or jwt,…, not \"foo\"",
                "--auth-token=jwt,sign-method=none|--auth-token: sign-method must be one of ES256, ES384,"
                        + " ES512, EdDSA, HS256, HS384, HS512, PS256, PS384, PS512, RS256, RS384, RS512, not \"none\"",
                "--auth-token=jwt,sign-method=RS256|--auth-token: RS256 needs a"
                        + " priv-key, or a pub-key to only check tokens",
                "--auth-token=jwt,sign-method=HS256,pub-key=a|--auth-token:"
                        + " HS256 needs the file of a secret as priv-key",
                "--auth-token=jwt,sign-method=HS256,priv-key=a,ttl=0s|--auth-token: ttl must be >0 (set to 0s)",
                "--auth-token=jwt,sign-method=HS256,priv-key=a,ttl=x|--auth-token: ttl: time: invalid duration \"x\"",
                "--auth-token=jwt,key|--auth-token: expected"
                        + " jwt,sign-method=…,pub-key=FILE,priv-key=FILE,ttl=5m, but \"key\" has no value"
                        + " or is repeated",
                // TLS
                "--cipher-suites=foo|unexpected TLS cipher suite \"foo\"",
                "--cipher-suites=TLS_RSA_WITH_AES_128_GCM_SHA265|unexpected TLS"
                        + " cipher suite \"TLS_RSA_WITH_AES_128_GCM_SHA265\"",
                "--cipher-suites=TLS_RSA_WITH_RC4_128_SHA --tls-max-version=TLS1.2|--cipher-suites names"
                        + " no TLS 1.2 suite that this JVM supports, and --tls-max-version excludes TLS 1.3",
                "--cert-file=x|KeyFile and CertFile must both be present[key: , cert: x]",
                "--peer-cert-allowed-cn=a --peer-cert-allowed-hostname=b|--peer-cert-allowed-cn"
                        + " and --peer-cert-allowed-hostname are mutually exclusive",
                "--client-cert-allowed-cn=a"
                        + " --client-cert-allowed-hostname=b|--client-cert-allowed-cn and"
                        + " --client-cert-allowed-hostname are mutually exclusive",
                "--listen-peer-urls=https://127.0.0.1:1|cannot listen on TLS for"
                        + " 127.0.0.1:1: KeyFile and CertFile are not presented",
            })
    void invalidFlags_areRejected(String args, String text) {
        assertEquals(
                text, assertThrows(ConfigException.class, () -> config(args)).getMessage());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                // V13
                "--enable-log-rotation|--log-outputs requires a single file path"
                        + " when --log-rotate-config-json is defined",
                "--enable-log-rotation --log-outputs=a,b|--log-outputs requires a single"
                        + " file path when --log-rotate-config-json is defined",
                // V18
                "--log-outputs=default,stdout|multi logoutput for \"default\" is not supported yet",
                "--log-format=foo|unknown log format: foo, supported values json, console",
                // V22
                "--logger=capnslog|--logger=capnslog is removed in v3.5",
            })
    void invalidLogFlags_areRejected(String args, String text) {
        assertEquals(
                text,
                assertThrows(ConfigException.class, () -> LogSettings.from(settings(args)))
                        .getMessage());
    }

    @Test // OP-117
    void cipherSuiteThatTheJvmLacks_isLeftOut() throws Exception {
        var usable = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
        var config = config("--cipher-suites=TLS_RSA_WITH_3DES_EDE_CBC_SHA," + usable + ",TLS_AES_128_GCM_SHA256");
        assertEquals(
                new TlsSettings.Protocol(List.of("TLSv1.2", "TLSv1.3"), List.of(usable), TlsSettings.Provider.AUTO),
                config.security().clients().protocol());
    }

    @Test
    void noUsableCipherSuite_disablesTls12() throws Exception {
        var config = config("--cipher-suites=TLS_RSA_WITH_RC4_128_SHA");
        assertEquals(List.of("TLSv1.3"), config.security().peers().protocol().versions());
    }

    @Test // OP-122
    void noFlags_useEtcdDefaults() throws Exception {
        var config = config("");
        assertEquals("default.etcd/member/wal", config.walDir().toString());
        assertEquals(2L << 30, config.member().quotaBytes());
        var self = Iterables.getOnlyElement(InitialClusterTest.initialMembers(config));
        assertEquals("8e9e05c52164694d", MemberIds.hex(self.getID()));
        assertEquals("default", self.getName());
        assertEquals(List.of("http://localhost:2379"), Url.texts(config.urls().advertisedClients()));
    }

    @Test
    void noFlags_oneAddressMayUseAllConnections() throws Exception {
        var api = config("").api(AuthConfig.DEFAULTS, ApiExtensions.NONE);
        assertEquals(0, api.connections().maxPerAddress());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--snapshot-count=0",
                "--snapshot-catchup-entries=0",
                "--warning-unary-request-duration=0",
                "--auto-compaction-retention=",
                "--log-level=",
                "--log-format="
            })
    void zeroOrEmptyValue_selectsTheDefault(String flag) throws Exception {
        assertEquals(config("").member(), config(flag).member());
        assertEquals(config("").observability(), config(flag).observability());
        assertEquals(LogSettings.DEFAULT, LogSettings.from(settings(flag)));
    }

    @Test
    void checkpointsWithoutPersistence_areAccepted() throws Exception {
        assertEquals(
                Duration.ofMinutes(5),
                config("--feature-gates=LeaseCheckpointPersist=false").member().leaseCheckpointInterval());
    }

    @Test // V13
    void rotationWithOneFileAndAStream_isAccepted() throws Exception {
        assertTrue(LogSettings.from(settings("--enable-log-rotation --log-outputs=stderr,a"))
                .rotation()
                .isPresent());
    }

    @Test // OP-34
    void etcdDefaultAsInitialCluster_followsTheName() throws Exception {
        var config = config("--name=a --initial-cluster=default=http://localhost:2380");
        InitialClusterFlags.check(config);
        assertEquals(
                Map.of("a", List.of(Url.parse("http://localhost:2380"))),
                config.bootstrap().initialCluster());
    }

    @Test // OP-34
    void onlyNameGiven_bootstrapsSingleMemberCluster() throws Exception {
        assertEquals(
                "a",
                InitialClusterTest.initialMembers(config("--name=a")).getFirst().getName());
        assertEquals("a.etcd", config("--name=a").dataDir().toString());
    }

    @ParameterizedTest // OP-33
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            value = {
                "--name=b --initial-cluster=a=http://localhost:2380|couldn't find local"
                        + " name \"b\" in the initial cluster configuration",
                "--initial-cluster=|initial cluster unset and no discovery endpoints found",
                "--initial-cluster=default=http://127.0.0.1:1,default=http://127.0.0.1:1|initial cluster"
                        + " default=http://127.0.0.1:1,default=http://127.0.0.1:1 has duplicate url",
                "--initial-cluster=default=http://127.0.0.1:1|--initial-cluster has"
                        + " default=http://127.0.0.1:1 but missing from"
                        + " --initial-advertise-peer-urls=http://localhost:2380",
                "--initial-cluster=default=http://127.0.0.1:1"
                        + " --initial-advertise-peer-urls=http://127.0.0.1:1,http://127.0.0.1:2|--initial-advertise-peer-urls has http://127.0.0.1:1,http://127.0.0.1:2 but missing from --initial-cluster=default=http://127.0.0.1:1",
            })
    void inconsistentInitialCluster_isRejected(String args, String text) {
        assertEquals(
                text,
                assertThrows(ConfigException.class, () -> InitialClusterFlags.check(config(args)))
                        .getMessage());
    }

    @Test // OP-33 (b): names are compared by address
    void localhostAndLoopbackAddress_match() {
        assertDoesNotThrow(() -> InitialClusterFlags.check(config("--initial-cluster=default=http://127.0.0.1:2380")));
    }

    @ParameterizedTest // OP-93
    @CsvSource({"periodic,1,PT1H", "periodic,30m,PT30M"})
    void periodicRetention_acceptsHoursOrDuration(String mode, String retention, Duration expected) throws Exception {
        var config = config("--auto-compaction-mode=" + mode + " --auto-compaction-retention=" + retention);
        assertEquals(new AutoCompaction.Periodic(expected), config.member().autoCompaction());
    }

    @Test // OP-93
    void revisionRetention_isParsedAndOffByDefault() throws Exception {
        var config = config("--auto-compaction-mode=revision --auto-compaction-retention=1000");
        assertEquals(new AutoCompaction.Revisions(1000), config.member().autoCompaction());
        assertEquals(AutoCompaction.Off.INSTANCE, config("").member().autoCompaction());
    }

    @ParameterizedTest // OP-101, OP-102, OP-103
    @CsvSource({
        "'', false, PT5M, PT1M",
        "--feature-gates=InitialCorruptCheck=true, true, PT5M, PT1M",
        "--corrupt-check-time=3s, false, PT3S, PT1M",
        "--corrupt-check-time=0, false, PT0S, PT1M",
        "--compact-hash-check-time=7s, false, PT5M, PT7S",
        "--feature-gates=CompactHashCheck=true --compact-hash-check-time=7s, false, PT5M, PT7S",
        "--feature-gates=CompactHashCheck=false --compact-hash-check-time=7s, false, PT5M, PT0S"
    })
    void corruptionCheckFlags_reachTheMember(String args, boolean initial, Duration periodic, Duration compactHash)
            throws Exception {
        assertEquals(
                new CorruptionCheckSettings(initial, periodic, compactHash),
                config(args).withoutIds().corruptionChecks());
    }

    @Test // §2.1
    void negativeQuota_disablesQuota() throws Exception {
        assertEquals(-1, config("--quota-backend-bytes=-5").member().quotaBytes());
    }

    @Test // not in etcd
    void diskReserve_hasDefaultAndRejectsNegative() throws Exception {
        assertEquals(256 << 20, config("").member().diskReserveBytes());
        assertEquals(1 << 20, config("--disk-reserve-bytes=1048576").member().diskReserveBytes());
        assertEquals(0, config("--disk-reserve-bytes=0").member().diskReserveBytes());
        var error = assertThrows(UsageException.class, () -> config("--disk-reserve-bytes=-1"));
        assertEquals("invalid value \"-1\" for flag -disk-reserve-bytes: parse error", error.getMessage());
    }
}
