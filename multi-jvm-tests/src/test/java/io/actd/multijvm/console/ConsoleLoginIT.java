package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.Pem;
import io.actd.protocol.x509.CaTrustManager;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.Keys;

/** Logins at one member with simple tokens. Its second port requires a client certificate. */
@SuppressWarnings("NullAway.Init")
@Tag("slow")
class ConsoleLoginIT extends ConsoleTestBase {
    private static Path files;
    private static int tlsPort;

    @BeforeAll
    static void startMember() {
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
        var urls = "--listen-client-urls=" + config.clientUrl() + ",https://127.0.0.1:" + tlsPort;
        member = servers.launch(config.with(urls)).awaitReady();
        for (var name : new String[] {"root", "alice"}) {
            call("auth/user/add", "{'name':'%s','password':'secret'}".formatted(name));
            call("auth/role/add", "{'name':'%s'}".formatted(name));
            call("auth/user/grant", "{'user':'%s','role':'%s'}".formatted(name, name));
        }
        call("auth/enable", "{}");
        token = call("auth/authenticate", "{'name':'root','password':'secret'}")
                .path("token")
                .asText();
    }

    private static void open(String origin) {
        browser.open(origin + "/ui/icon.svg");
        browser.script("sessionStorage.clear()");
        browser.open(origin + "/ui/#/keys");
    }

    private static void logIn(String user) {
        browser.type(".login [name=user]", user);
        browser.type(".login [name=password]", "secret" + Keys.ENTER);
        browser.sees("nav", "Log out " + user);
    }

    @Test
    void escapeTwice_leavesTheLoginOpen() {
        open(member.config().clientUrl());
        browser.sees("dialog[open]", "Log in");
        browser.script("document.querySelector('dialog').addEventListener('close', () => (window.wasClosed = true))");
        browser.press(Keys.ESCAPE, Keys.ESCAPE);
        browser.findsNothing("return window.wasClosed ? [] : ['the browser has not closed it']");
        logIn("root");
    }

    @Test
    void logout_endsTheToken() {
        open(member.config().clientUrl());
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
        open(member.config().clientUrl());
        logIn("alice");
        browser.sees("#detail", "old/a", "before");

        call("auth/role/grant", grant, "new/", "new0");
        call("auth/role/revoke", "{'role':'alice','key':'%s','range_end':'%s'}", "old/", "old0");

        browser.sees("#detail", "new/a", "after");
        browser.sees(".tree", "new/");
    }

    @Test
    void starInAPermission_offersThePrefix() {
        open(member.config().clientUrl());
        logIn("root");
        browser.click("nav a", "Access");
        browser.click("button", "New role");
        browser.type("dialog [name=role]", "app");
        browser.type(".grant [name=key]", "/app/*");
        browser.click("dialog button", "Create");
        browser.sees("dialog [role=alert]", "what the star means");
        checkLayout("star");
        browser.click("dialog button", "Grant the prefix");
        confirm("Create");

        var granted = call("auth/role/get", "{'role':'app'}").at("/perm/0");
        assertEquals(base64("/app/"), granted.path("key").asText());
        assertEquals(base64("/app0"), granted.path("range_end").asText());
    }

    @Test
    void clientCertificate_allowsALoginOnlyWithoutACommonName() throws Exception {
        try (var named = presenting("named");
                var nameless = presenting("nameless")) {
            open("http://127.0.0.1:" + named.getLocalPort());
            browser.sees("#banner", "Your client certificate has a common name");

            open("http://127.0.0.1:" + nameless.getLocalPort());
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
