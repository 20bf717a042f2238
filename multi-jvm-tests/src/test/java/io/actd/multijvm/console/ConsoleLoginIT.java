package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.console.LoginIssuer.Behaviour;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.Pem;
import io.actd.protocol.x509.CaTrustManager;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.Keys;

/**
 * Logins at one member with simple tokens. Its second port requires a client certificate, and its {@link LoginIssuer}
 * is down when it starts.
 */
@SuppressWarnings("NullAway.Init")
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleLoginIT extends ConsoleTestBase {
    private static final String LOGGED_IN = "Log out oidc:" + LoginIssuer.USER;

    private static Path files;
    private static int tlsPort;
    private static LoginIssuer issuer;
    private static String origin;

    @BeforeAll
    static void startMember() throws Exception {
        files = servers.newDirectory();
        var ca = new TestCa(files, "ca.crt");
        ca.issue("member", "member", "127.0.0.1");
        ca.issue("named", "root");
        ca.issue("nameless", "", "browser.example.org");
        tlsPort = Ports.free();
        var config = servers.configure(
                ServerUnderTest.ACTD,
                "--cert-file=" + files.resolve("member.crt"),
                "--key-file=" + files.resolve("member.key"),
                "--trusted-ca-file=" + files.resolve("ca.crt"),
                "--client-cert-auth",
                "--bcrypt-cost=4");
        origin = config.clientUrl();
        member = servers.launch(
                        withIssuer(config).with("--listen-client-urls=" + origin + ",https://127.0.0.1:" + tlsPort))
                .awaitReady();
        for (var name : new String[] {"root", "alice"}) {
            call("auth/user/add", "{'name':'%s','password':'secret'}".formatted(name));
            call("auth/role/add", "{'name':'%s'}".formatted(name));
            call("auth/user/grant", "{'user':'%s','role':'%s'}".formatted(name, name));
        }
        call("auth/role/add", "{'name':'app'}");
        call("auth/role/grant", "{'name':'app','perm':{'permType':2,'key':'%s','range_end':'%s'}}", "app/", "app0");
        call("auth/enable", "{}");
        token = call("auth/authenticate", "{'name':'root','password':'secret'}")
                .path("token")
                .asText();
    }

    private static ServerConfig withIssuer(ServerConfig config) throws Exception {
        var directory = servers.newDirectory();
        var roles = Files.writeString(directory.resolve("roles.yaml"), """
                - {role: app, claims: {groups: developers}}
                - {role: never-created, claims: {groups: developers}}
                """);
        issuer = new LoginIssuer(directory, origin);
        issuer.isDown = true;
        return config.with("--oidc-issuer=" + issuer.url)
                .with("--oidc-client-id=" + LoginIssuer.CLIENT_ID)
                .with("--oidc-scopes=openid,groups")
                .with("--oidc-user-claim=/profile/login")
                .with("--oidc-roles-file=" + roles)
                .with("--oidc-ca-file=" + issuer.caFile)
                .with("--oidc-refresh-interval=1s");
    }

    @AfterAll
    static void stopIssuer() {
        if (issuer != null) issuer.close();
    }

    private static void open(String page) {
        open(origin, page);
    }

    private static void open(String site, String page) {
        browser.open(site + "/ui/icon.svg");
        browser.script("sessionStorage.clear()");
        browser.open(site + "/ui/#/" + page);
    }

    private static void logIn(String user) {
        browser.type(".login [name=user]", user);
        browser.type(".login [name=password]", "secret" + Keys.ENTER);
        browser.sees("nav", "Log out " + user);
    }

    private static void logIn(Behaviour behaviour) {
        issuer.isDown = false;
        issuer.behaviour = behaviour;
        var isReady = """
                const use = { method: 'POST', headers: { Authorization: arguments[0] }, body: '{}' };
                return Promise.all([fetch('../oidc/config').then(r => r.json()), fetch('../v3/actd/status', use)])
                  .then(([config, status]) => status.ok && 'tokenEndpoint' in config);
                """;
        var valid = issuer.validToken();
        Await.pollSlowly("the member has the keys and endpoints", () -> Optional.of(browser.script(isReady, valid))
                .filter(Boolean.TRUE::equals));
        issuer.secrets.clear();
        browser.click(".login button", "Log in with 127.0.0.1");
    }

    @Test
    @Order(1)
    void issuerIsDown_passwordStillWorks() {
        open("keys");
        browser.click(".login button", "Log in with 127.0.0.1");
        browser.sees(".login [role=alert]", "has not found the login of " + issuer.url);
        checkLayout("login-oidc");

        logIn("root");
    }

    @ParameterizedTest
    @CsvSource({"NORMAL", "RESPONDS_IN_THE_QUERY"})
    void login_givesTheMappedRolesUntilTheLogout(Behaviour behaviour) {
        put("app/a", "visible");
        put("other/a", "hidden");
        open("keys");

        logIn(behaviour);

        browser.sees("nav", LOGGED_IN);
        browser.sees("#detail", "app/a", "visible");
        browser.seesOneWindow();
        assertFalse(browser.texts("main").getFirst().contains("other/"));
        assertEquals(2, issuer.secrets.size());
        var traces = browser.script("return location.href + JSON.stringify(localStorage) + document.cookie")
                + member.log().tail(10_000);
        for (var secret : issuer.secrets) assertFalse(traces.contains(secret));

        browser.click("nav button", "Log out");
        browser.sees("dialog[open]", "Log in");
        var use = "return fetch('../v1/kv/app/a', {headers: {Authorization: arguments[0]}}).then(r => r.status)";
        assertEquals(401L, browser.script(use, issuer.secrets.getLast()));
    }

    @Test
    void tokenExpires_newLoginKeepsTheEdit() {
        put("app/edit", "old");
        open("keys?key=app/edit");
        logIn(Behaviour.NORMAL);
        browser.click("button", "Edit");
        browser.sees(".CodeMirror-focused");
        browser.pressWithControl("a", "mine");
        browser.sees(".CodeMirror", "mine");

        // A short lifetime could end too early on a slow machine.
        var replace = "return import('./api.js').then(({ state }) => { state.user.token = arguments[0]; })";
        browser.script(replace, issuer.expiredToken());
        browser.sees("dialog[open]", "Your session has expired");
        logIn(Behaviour.NORMAL);

        browser.seesNo("dialog");
        browser.click("button", "Save");
        browser.seesNo(".editor");
        assertEquals("mine", get("app/edit"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DENIES       | 0 | access_denied (<b>no)
            WRONG_STATE  | 0 | response of the issuer belongs to another login
            FOREIGN_CODE | 1 | invalid_grant
            WRONG_NONCE  | 2 | token of the issuer is unreadable, or belongs to another login
            NO_GROUP     | 2 | may have no role here
            """)
    void failedLogin_saysWhy(Behaviour behaviour, int codesAndTokens, String reason) {
        open("keys");

        logIn(behaviour);

        browser.sees(".login [role=alert]", reason);
        browser.seesOneWindow();
        assertEquals(codesAndTokens, issuer.secrets.size());
        assertEquals(List.of(), browser.script("return Object.keys(sessionStorage)"));
    }

    @Test
    void responseWithoutALogin_isDroppedFromTheUrl() {
        issuer.secrets.clear();

        browser.open(origin + "/oidc/?code=a&state=b#code=c");

        browser.sees("p", "No login is in progress");
        assertEquals(origin + "/oidc/", browser.script("return location.href"));
        assertEquals(List.of(), issuer.secrets);
    }

    @Test
    void policy_allowsOnlyTheTokenEndpointAndOnlyToTheLoginPage() {
        open("keys");
        logIn(Behaviour.NORMAL);
        browser.sees("nav", LOGGED_IN);

        var read = "return fetch(arguments[0]).then(r => r.headers.get('Content-Security-Policy'))";
        var ofLogin = browser.script(read, "../oidc/").toString();
        var ofConsole = browser.script(read, "../ui/").toString();

        assertTrue(ofLogin.contains("connect-src 'self' " + issuer.url + "/token;"), ofLogin);
        assertTrue(ofConsole.contains("connect-src 'self';"), ofConsole);
    }

    @Test
    void escapeTwice_leavesTheLoginOpen() {
        open("keys");
        browser.sees("dialog[open]", "Log in");
        browser.script("document.querySelector('dialog').addEventListener('close', () => (window.wasClosed = true))");
        browser.press(Keys.ESCAPE, Keys.ESCAPE);
        browser.findsNothing("return window.wasClosed ? [] : ['the browser has not closed it']");
        logIn("root");
    }

    @Test
    void logout_endsTheToken() {
        open("keys");
        logIn("root");
        var own = browser.script("return JSON.parse(sessionStorage.getItem('actd.user')).token");

        browser.click("nav button", "Log out");

        browser.sees("dialog[open]", "Log in");
        var use =
                "return fetch('../v3/auth/user/list', {method: 'POST', headers: {Authorization: arguments[0]}, body: '{}'})"
                        + ".then(response => response.status)";
        assertEquals(401L, browser.script(use, own));
    }

    @Test
    void changedPermission_takesEffectWithoutANewLogin() {
        put("old/a", "before");
        put("new/a", "after");
        var grant = "{'name':'alice','perm':{'key':'%s','range_end':'%s'}}";
        call("auth/role/grant", grant, "old/", "old0");
        open("keys");
        logIn("alice");
        browser.sees("#detail", "old/a", "before");

        call("auth/role/grant", grant, "new/", "new0");
        call("auth/role/revoke", "{'role':'alice','key':'%s','range_end':'%s'}", "old/", "old0");

        browser.sees("#detail", "new/a", "after");
        browser.sees(".tree", "new/");
    }

    @Test
    void starInAPermission_offersThePrefix() {
        open("keys");
        logIn("root");
        browser.click("nav a", "Access");
        browser.click("button", "New role");
        browser.type("dialog [name=role]", "starred");
        browser.type(".grant [name=key]", "/app/*");
        browser.click("dialog button", "Create");
        browser.sees("dialog [role=alert]", "what the star means");
        checkLayout("star");
        browser.click("dialog button", "Grant the prefix");
        confirm("Create");

        var granted = call("auth/role/get", "{'role':'starred'}").at("/perm/0");
        assertEquals(base64("/app/"), granted.path("key").asText());
        assertEquals(base64("/app0"), granted.path("range_end").asText());
    }

    @Test
    void clientCertificate_allowsALoginOnlyWithoutACommonName() throws Exception {
        try (var named = presenting("named");
                var nameless = presenting("nameless")) {
            open("http://127.0.0.1:" + named.getLocalPort(), "keys");
            browser.sees("#banner", "Your client certificate has a common name");

            open("http://127.0.0.1:" + nameless.getLocalPort(), "keys");
            logIn("root");
            browser.sees("#detail", "All keys");
        }
    }

    /**
     * Relays connections to the TLS port with a certificate. Chromium would take one only from its user's key store.
     */
    private static ServerSocket presenting(String certificate) throws Exception {
        var identity = Pem.certifiedKey(files.resolve(certificate + ".crt"), files.resolve(certificate + ".key"));
        var store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("own", identity.key(), new char[0], identity.chain().toArray(Certificate[]::new));
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, new char[0]);
        var tls = SSLContext.getInstance("TLS");
        var trust = new CaTrustManager(Pem.certificates(files.resolve("ca.crt")));
        tls.init(keys.getKeyManagers(), new TrustManager[] {trust}, null);

        var listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.startVirtualThread(() -> {
            try {
                while (true) {
                    var client = listener.accept();
                    var server = tls.getSocketFactory().createSocket("127.0.0.1", tlsPort);
                    Thread.startVirtualThread(() -> copy(client, server));
                    Thread.startVirtualThread(() -> copy(server, client));
                }
            } catch (IOException closed) {
                // the test has ended
            }
        });
        return listener;
    }

    private static void copy(Socket from, Socket to) {
        try (to) {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException closed) {
            // the other direction has ended
        }
    }
}
