package io.actd.extensions.oidc;

import static io.actd.grpc.TestServer.bytes;
import static io.actd.grpc.TestServer.errorOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.ImmutableList;
import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.extensions.backup.tool.ContinuousBackup;
import io.actd.grpc.TestCalls;
import io.actd.node.Actd;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthRoleGetRequest;
import io.actd.protocol.api.AuthUserGetRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.DiagnoseRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.LogoutRequest;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.RoleQuota;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whole members, whose clients have the tokens of a {@link TestIssuer}. */
@Tag("slow")
class OidcMemberTest {
    private static final String OK = "OK";
    private static final String DENIED = "PERMISSION_DENIED " + EtcdError.PERMISSION_DENIED.text();
    private static final String INVALID = "UNAUTHENTICATED " + EtcdError.INVALID_AUTH_TOKEN.text();

    @TempDir
    Path dir;

    private final Map<String, String> flags = new HashMap<>();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private TestIssuer issuer;
    private Path rolesFile;
    private Actd member;
    private ManagedChannel channel;

    @BeforeEach
    void configure() throws Exception {
        issuer = new TestIssuer(dir.resolve("issuer"));
        opened.add(issuer);
        rolesFile = Files.writeString(dir.resolve("roles.yaml"), """
                - {role: app, claims: {groups: developers}}
                - {role: other, claims: {groups: others}}
                - {role: root, claims: {groups: admins}}
                - {role: 'actd:backup', claims: {groups: backups}}
                """);
        flags.putAll(MemberFlags.of("default", dir.resolve("member"), "http://127.0.0.1:0", TestServer.peerUrl()));
        flags.put("bcrypt-cost", "4");
        flags.put("oidc-issuer", issuer.url);
        flags.put("oidc-audience", TestIssuer.AUDIENCE);
        flags.put("oidc-ca-file", issuer.caFile.toString());
        flags.put("oidc-roles-file", rolesFile.toString());
    }

    @AfterEach
    void stop() throws Exception {
        for (var each : opened.reversed()) each.close();
    }

    private void start() throws Exception {
        member = Actd.start(flags);
        opened.add(member);
        channel = ManagedChannelBuilder.forTarget(URI.create(url()).getAuthority())
                .usePlaintext()
                .build();
        opened.add(channel::shutdownNow);
    }

    /** Starts a member with authentication, whose role {@code app} may use the keys under {@code app/}. */
    private void startWithRoles() throws Exception {
        start();
        // This waits until the cluster has decided its version.
        ExtensionGrpc.newBlockingStub(channel).quotaList(QuotaListRequest.getDefaultInstance());
        asRoot("user add root:pw", "role add app", "role grant-permission app readwrite app/ --prefix", "auth enable");
    }

    private String url() {
        return member.clientUrls().getFirst();
    }

    private ActdctlRunner.Result actdctl(String command) {
        return new ActdctlRunner(url()).run(("--user=root:pw " + command).split(" ", -1));
    }

    private void asRoot(String... commands) {
        for (var command : commands) {
            var result = actdctl(command);
            assertEquals(0, result.exitCode(), result.err());
        }
    }

    private Channel as(String token) {
        return TestCalls.with(channel, "token", token);
    }

    private static long put(Channel caller, String key) {
        var request = PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes("value"));
        return KVGrpc.newBlockingStub(caller).put(request.build()).getHeader().getRevision();
    }

    /** Returns {@link #OK}, or the error. */
    private String tryPut(String token, String key) {
        try {
            put(as(token), key);
            return OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() + " " + e.getStatus().getDescription();
        }
    }

    private static long count(Channel caller, String key) {
        var request = RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(key + "~"));
        return KVGrpc.newBlockingStub(caller).range(request.build()).getCount();
    }

    private Iterator<WatchResponse> watch(String token, String key) {
        var create = WatchCreateRequest.newBuilder().setKey(bytes(key));
        var call = as(token)
                .newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES));
        return ClientCalls.blockingServerStreamingCall(
                call, WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    private String httpGet(String path, String token) throws Exception {
        try (var http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var request = HttpRequest.newBuilder(URI.create(url() + path)).header("Authorization", "Bearer " + token);
            return http.send(request.build(), BodyHandlers.ofString()).body();
        }
    }

    private static void await(String what, BooleanSupplier condition) {
        Polling.await(what, Duration.ofMinutes(1), Duration.ofMillis(50), () -> Optional.of(true)
                .filter(any -> condition.getAsBoolean()));
    }

    /** The first fetch of the keys may take longer than a call waits for it. */
    private String workingToken(String subject, String... groups) {
        var token = issuer.token(subject, groups);
        await("the token works", () -> tryPut(token, "app/a").equals(OK));
        return token;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            oidc-issuer            | http://127.0.0.1:1 | must be an https URL
            oidc-issuer            | ''                 | --oidc-audience needs --oidc-issuer
            oidc-audience          | ''                 | needs --oidc-audience
            oidc-roles-file        | ''                 | needs --oidc-roles-file
            oidc-roles-file        | missing            | no such regular file
            oidc-algorithms        | RS256,HS256        | must name some of
            oidc-algorithms        | none               | must name some of
            oidc-clock-skew        | 6m                 | must be 0 to 5m
            oidc-refresh-interval  | 0s                 | at least 1s
            oidc-ca-file           | missing            | cannot use --oidc-ca-file
            oidc-issuer-token-file | missing            | cannot use --oidc-issuer-token-file
            """)
    void badFlag_failsTheStart(String flag, String value, String reason) {
        flags.put(flag, value);

        var message = assertThrows(IllegalArgumentException.class, this::start).getMessage();

        assertTrue(message.contains(reason), message);
    }

    @Test
    void token_hasExactlyItsMappedRolesInEveryKindOfCall() throws Exception {
        startWithRoles();
        var token = workingToken("root", "developers", "root");
        var caller = as(token);
        var auth = AuthGrpc.newBlockingStub(caller);

        assertEquals(DENIED, tryPut(token, "secret"));
        assertEquals(DENIED, errorOf(() -> auth.userList(AuthUserListRequest.getDefaultInstance())));
        assertEquals(DENIED, tryPut(issuer.token("root", "others"), "app/a"), "the same user with other roles");
        assertEquals(OK, tryPut(issuer.token("ann", "admins"), "secret"));
        assertEquals(INVALID, tryPut(issuer.token("ann", "app", "root"), "app/a"));
        var forOthers = issuer.claims("ann", "admins").audience("other");
        assertEquals(INVALID, tryPut(TestIssuer.sign(forOthers, issuer.key), "app/a"));

        var self = auth.userGet(
                AuthUserGetRequest.newBuilder().setName("oidc:root").build());
        assertEquals(List.of("app"), self.getRolesList());
        assertEquals(
                1,
                auth.roleGet(AuthRoleGetRequest.newBuilder().setRole("app").build())
                        .getPermCount());
        assertTrue(ExtensionGrpc.newBlockingStub(caller)
                .diagnose(DiagnoseRequest.getDefaultInstance())
                .hasHeader());
        assertEquals("value", httpGet("/v1/kv/app/a", token));
        var metrics = httpGet("/metrics", issuer.token("ann", "admins"));
        assertTrue(metrics.contains("actd_oidc_rejected_tokens_total{reason=\"audience\"} 1"));

        var id = System.currentTimeMillis() + "-once";
        long first = put(TestCalls.with(caller, RequestId.HEADER, id), "app/once");
        var renewed = as(issuer.token("root", "developers"));
        assertEquals(first, put(TestCalls.with(renewed, RequestId.HEADER, id), "app/once"));
        assertNotEquals(first, put(TestCalls.with(TestCalls.login(channel, "root"), RequestId.HEADER, id), "app/once"));

        assertTrue(actdctl("user add oidc:root --no-password").err().contains("cannot share its name"));
        ExtensionGrpc.newBlockingStub(channel)
                .logout(LogoutRequest.newBuilder().setToken(token).build());
        assertEquals(INVALID, tryPut(token, "app/a"));
        put(renewed, "app/a");
    }

    @Test
    void scopesWithoutOpenid_failTheStart() {
        flags.put("oidc-client-id", "console");
        flags.put("oidc-scopes", "email,groups");

        var message = assertThrows(IllegalArgumentException.class, this::start).getMessage();

        assertTrue(message.contains("include openid"), message);
    }

    @Test
    void roleThatIsARight_allowsOnlyItsJob() throws Exception {
        startWithRoles();
        var developer = MaintenanceGrpc.newBlockingStub(as(workingToken("ann", "developers")));
        var token = issuer.token("job", "backups");
        var job = MaintenanceGrpc.newBlockingStub(as(token));
        var request = SnapshotRequest.getDefaultInstance();
        assertEquals(DENIED, errorOf(() -> job.snapshot(request).next()), "the name alone gives no right");

        asRoot("role add actd:backup");
        var chunks = ImmutableList.copyOf(job.snapshot(request));

        assertTrue(chunks.getFirst().getBlob().size() > 0);
        assertEquals(DENIED, errorOf(() -> developer.snapshot(request).next()));
        assertEquals(DENIED, errorOf(() -> job.defragment(DefragmentRequest.getDefaultInstance())));
        assertEquals(DENIED, tryPut(token, "app/a"));
    }

    @Test
    void longCalls_followTheRolesAndStreamsEndWithTheToken() throws Exception {
        flags.put("oidc-clock-skew", "0s");
        startWithRoles();
        var token = workingToken("ann", "developers");
        var events = watch(token, "app/a");
        assertTrue(events.next().getCreated());
        var lock = LockRequest.newBuilder().setName(bytes("app/lock")).build();
        var held = LockGrpc.newBlockingStub(as(token)).lock(lock);
        var waiter =
                LockGrpc.newFutureStub(as(issuer.token("bob", "developers"))).lock(lock);
        await("bob waits", () -> count(as(token), "app/lock") == 2);

        asRoot("role add unrelated", "put app/a 2");

        assertEquals(1, events.next().getEventsCount());
        LockGrpc.newBlockingStub(as(token))
                .unlock(UnlockRequest.newBuilder().setKey(held.getKey()).build());
        waiter.get(1, TimeUnit.MINUTES);

        await("a watch ends with its token", () -> {
            var brief = issuer.claims("ann", "developers")
                    .expirationTime(Date.from(Instant.now().plusSeconds(2)));
            var briefToken = TestIssuer.sign(brief, issuer.key);
            var responses = watch(briefToken, "app/a");
            try {
                while (!responses.next().getCanceled()) {}
                return false; // the token has expired before the watch began
            } catch (StatusRuntimeException e) {
                assertEquals(Status.Code.UNAVAILABLE, e.getStatus().getCode());
                assertEquals(
                        EtcdError.STREAM_TOKEN_EXPIRED.text(), e.getStatus().getDescription());
                await("the cached token is refused", () -> tryPut(briefToken, "app/b")
                        .equals(INVALID));
                return true;
            }
        });

        asRoot("role delete app");
        assertTrue(events.next().getCancelReason().contains("permission denied"));
    }

    @Test
    void quotaOfARole_limitsEachBearer() throws Exception {
        startWithRoles();
        var ann = workingToken("ann", "developers");
        var quota = RoleQuota.newBuilder().setRole("app").setMaxLeases(1).setMaxWriteBytesPerSecond(1);
        ExtensionGrpc.newBlockingStub(as(issuer.token("ann", "admins")))
                .quotaSet(QuotaSetRequest.newBuilder().setRoleQuota(quota).build());

        assertEquals(OK, tryPut(ann, "app/" + "a".repeat(1000)));
        assertEquals(OK, tryPut(issuer.token("bob", "developers"), "app/b"));
        assertTrue(tryPut(ann, "app/a").contains("user \"oidc:ann\" is limited to 1 written bytes"));
        var listed = ExtensionGrpc.newBlockingStub(as(ann)).quotaList(QuotaListRequest.getDefaultInstance());
        assertEquals(List.of(quota.build()), listed.getRoleQuotasList());

        ExtensionGrpc.newBlockingStub(as(issuer.token("ann", "admins")))
                .quotaSet(QuotaSetRequest.newBuilder()
                        .setRoleQuota(quota.clearMaxWriteBytesPerSecond())
                        .build());
        var leases = LeaseGrpc.newBlockingStub(as(ann));
        var grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
        leases.leaseGrant(grant);
        assertTrue(errorOf(() -> leases.leaseGrant(grant)).contains("limited to 1 leases"));
    }

    @Test
    void keyOrRuleIsReplaced_cachedTokensFollow() throws Exception {
        flags.put("oidc-refresh-interval", "1s");
        startWithRoles();
        var old = workingToken("ann", "developers");

        issuer.key = TestIssuer.newKey();
        await("the old key is gone", () -> tryPut(old, "app/a").equals(INVALID));

        var token = workingToken("ann", "developers");
        Files.writeString(rolesFile, "[{role: other, claims: {sub: ann}}]");
        await("the new rule counts", () -> tryPut(token, "app/a").equals(DENIED));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void issuerHangs_memberStartsAndServesRoot(boolean ownJwts) throws Exception {
        if (ownJwts) {
            var secret = Files.writeString(dir.resolve("secret"), "s".repeat(32));
            flags.put("auth-token", "jwt,sign-method=HS256,priv-key=" + secret);
        }
        flags.put("oidc-refresh-interval", "1s");
        issuer.hangs = true;
        startWithRoles();
        var token = issuer.token("ann", "developers");

        assertEquals("UNAVAILABLE " + EtcdError.ISSUER_UNAVAILABLE.text(), tryPut(token, "app/a"));
        put(TestCalls.login(channel, "root"), "secret");

        issuer.hangs = false;
        issuer.dropRequests();
        await("the token works", () -> tryPut(token, "app/a").equals(OK));
    }

    @Test
    void backup_isReplayedWithoutTheIssuer() throws Exception {
        startWithRoles();
        var peerUrl = TestServer.peerUrl();
        try (var backup = new ContinuousBackup(url(), "pw", dir.resolve("backup"))) {
            put(as(workingToken("ann", "developers")), "app/b");
            backup.awaitSaved();
            issuer.close();
            backup.restore(dir.resolve("restored"), peerUrl);
        }
        flags.clear();
        flags.putAll(MemberFlags.of("default", dir.resolve("restored"), "http://127.0.0.1:0", peerUrl));

        start();

        assertEquals(2, count(TestCalls.login(channel, "root"), "app/"));
    }

    @Test
    void standby_servesReadsAndForwardsNoWriteEvenOfTheRootRole() throws Exception {
        startWithRoles();
        var admin = workingToken("ann", "admins");
        var atSource = as(admin);
        flags.put("standby-of", url());
        flags.put("standby-user", "root");
        flags.put(
                "standby-password-file",
                Files.writeString(dir.resolve("password"), "pw").toString());
        flags.put("standby-forward-writes", "true");
        flags.putAll(MemberFlags.of("standby", dir.resolve("standby"), "http://127.0.0.1:0", TestServer.peerUrl()));
        start();

        await("the refusal", () -> tryPut(admin, "app/b").contains("cannot forward the call of a user of an outside"));

        var lock = LockRequest.newBuilder().setName(bytes("app/lock")).build();
        assertTrue(errorOf(() -> LockGrpc.newBlockingStub(as(admin)).lock(lock)).contains("outside issuer"));
        assertEquals(1, count(as(admin), "app/"));
        assertEquals(1, count(atSource, "app/"));
    }
}
