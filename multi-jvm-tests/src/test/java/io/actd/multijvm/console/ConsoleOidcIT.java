package io.actd.multijvm.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.console.LoginIssuer.Behaviour;
import io.actd.multijvm.server.ServerUnderTest;
import java.nio.file.Files;
import java.util.List;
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

/** Logins through a {@link LoginIssuer}, which is down when the member starts. */
@SuppressWarnings("NullAway.Init")
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleOidcIT extends ConsoleTestBase {
    private static final String LOGGED_IN = "Log out oidc:" + LoginIssuer.USER;

    private static LoginIssuer issuer;
    private static String origin;

    @BeforeAll
    static void startMember() throws Exception {
        var files = servers.newDirectory();
        var roles = Files.writeString(files.resolve("roles.yaml"), """
                - {role: app, claims: {groups: developers}}
                - {role: never-created, claims: {groups: developers}}
                """);
        var config = servers.configure(ServerUnderTest.ACTD, "--bcrypt-cost=4");
        origin = config.clientUrl();
        issuer = new LoginIssuer(files, origin);
        issuer.isDown = true;
        var withIssuer = config.with("--oidc-issuer=" + issuer.url)
                .with("--oidc-client-id=" + LoginIssuer.CLIENT_ID)
                .with("--oidc-scopes=openid,groups")
                .with("--oidc-user-claim=/profile/login")
                .with("--oidc-roles-file=" + roles)
                .with("--oidc-ca-file=" + issuer.caFile)
                .with("--oidc-refresh-interval=1s");
        member = servers.launch(withIssuer).awaitReady();
        call("auth/user/add", "{'name':'root','password':'secret'}");
        call("auth/user/grant", "{'user':'root','role':'root'}");
        call("auth/role/add", "{'name':'app'}");
        call("auth/role/grant", "{'name':'app','perm':{'permType':2,'key':'%s','range_end':'%s'}}", "app/", "app0");
        call("auth/enable", "{}");
        token = call("auth/authenticate", "{'name':'root','password':'secret'}")
                .path("token")
                .asText();
    }

    @AfterAll
    static void stopIssuer() {
        if (issuer != null) issuer.close();
    }

    private static void open(String page) {
        browser.open(origin + "/ui/icon.svg");
        browser.script("sessionStorage.clear()");
        browser.open(origin + "/ui/#/" + page);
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
        Await.until("the member has the keys and endpoints", () -> Boolean.TRUE.equals(browser.script(isReady, valid)));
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

        browser.type(".login [name=user]", "root");
        browser.type(".login [name=password]", "secret" + Keys.ENTER);

        browser.sees("nav", "Log out root");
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
}
