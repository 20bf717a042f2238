package io.actd.pekko;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import io.actd.client.Settings;
import io.actd.client.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ActdSettingsTest {
    private static final String FIRST_STORE_AND_PLUGIN = """
            actd { endpoints = "https://a:1", user = shop, password = secret, tls.trusted-ca = pom.xml }
            eu.journal.class = io.actd.pekko.persistence.ActdJournal
            """;

    /** A substitution finds the variables as it finds those of the environment: as strings at the root. */
    private static Settings client(String application, Map<String, String> variables) {
        var config = ConfigFactory.parseString(application)
                .withFallback(ConfigFactory.parseMap(variables))
                .withFallback(ConfigFactory.defaultReferenceUnresolved())
                .resolve(ConfigResolveOptions.noSystem());
        return ActdSettings.of(config).client();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "actd.endpoints = ${?ACTD_ENDPOINTS}",
                "actd.endpoints = [${?ACTD_ENDPOINTS}]",
                "actd.endpoints = [\"http://a:1\", \"http://b:2\"]",
                "actd.endpoints { 0 = \"http://a:1\", 1 = \"http://b:2\" }" // as from system properties
            })
    void endpointsAsStringOrList_areRead(String application) {
        var client = client(application, Map.of("ACTD_ENDPOINTS", " http://a:1, http://b:2 "));
        assertEquals("[http://a:1, http://b:2]", client.endpoints().toString());
    }

    @Test
    void variablesForCredentialsAndTls_areRead(@TempDir Path dir) throws IOException {
        var ca = Files.createFile(dir.resolve("ca.crt"));
        var certificate = Files.createFile(dir.resolve("shop.crt"));
        var key = Files.createFile(dir.resolve("shop.key"));
        var client = client(
                "",
                Map.of(
                        "ACTD_ENDPOINTS",
                        "https://a:1",
                        "ACTD_USER",
                        "shop",
                        "ACTD_PASSWORD",
                        "007",
                        "ACTD_TLS_TRUSTED_CA",
                        ca.toString(),
                        "ACTD_TLS_CERTIFICATE",
                        certificate.toString(),
                        "ACTD_TLS_KEY",
                        key.toString()));
        assertEquals(new Settings.Login("shop", "007"), client.login());
        assertEquals(new Tls(ca, certificate, key), client.tls());
    }

    @Test
    void variableForTheTokenFile_isRead(@TempDir Path dir) throws IOException {
        var token = Files.writeString(dir.resolve("token"), "a.b.c");
        assertEquals(
                token, client("", Map.of("ACTD_TOKEN_FILE", token.toString())).tokenFile());
    }

    @Test
    void pluginWithEndpoints_doesNotSendTheTokenToItsStore(@TempDir Path dir) throws IOException {
        var token = Files.writeString(dir.resolve("token"), "a.b.c");
        var first = "actd { user = \"\", password = \"\", token-file = \"\"\"" + token + "\"\"\" }\n";
        assertEquals(token, plugin(first).client().tokenFile());
        assertNull(plugin(first + "eu.journal.endpoints = \"https://eu:1\"")
                .client()
                .tokenFile());
    }

    @Test
    void unquotedNumericPassword_keepsItsDigits() {
        assertEquals(
                new Settings.Login("42", "007.10"),
                client("actd { user = 42, password = 007.10 }", Map.of()).login());
    }

    @Test
    void emptyVariablesForCredentialsAndTls_meanNone() {
        var client = client("", Map.of("ACTD_USER", "", "ACTD_PASSWORD", "", "ACTD_TLS_KEY", ""));
        assertNull(client.login());
        assertNull(client.tls());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "actd.endpoints = \"\"",
                "actd.endpoints = 2379",
                "actd.endpoints = [\"http://db1:99999\"]",
                "actd.user = \"\", actd.password = secret",
                "actd.token-file = the-secret-token-itself",
                "actd.token-file = pom.xml, actd.user = shop",
                "actd.password = [secret]",
                "actd.prefix = null",
                "actd.session-timeout = 15",
                "actd.session-timeout = soon",
                "actd.lease.lease-operation-timeout = 0s",
                "actd.tls.trusted-ca = missing.crt",
                "actd.tls.key = \"-----BEGIN PRIVATE KEY-----secret\"",
                "actd.tls = { key = pom.xml }",
                "actd.tls = { trusted-ca = pom.xml }" // with http endpoints
            })
    void invalidSetting_isNamedWithAnExample(String wrong) {
        var setting = wrong.split(" ")[0];
        var text = assertThrows(ConfigException.class, () -> client(wrong, Map.of()))
                .getMessage();
        assertTrue(text.startsWith("Invalid value at '" + setting + "'"), text);
        assertTrue(text.contains("for example: " + setting + " = "), text);
        assertFalse(text.contains("secret"), text);
    }

    private static ActdSettings plugin(String settings) {
        var config = ConfigFactory.load(ConfigFactory.parseString(FIRST_STORE_AND_PLUGIN + settings));
        return ActdSettings.of(config).forPlugin("eu.journal", config);
    }

    @Test
    void pluginWithOnlyAPrefix_inheritsTheClient() {
        var settings = plugin("eu.journal.prefix = eu/");
        assertEquals("eu/", settings.prefix());
        assertEquals(plugin("").client(), settings.client());
        assertEquals(new Settings.Login("shop", "secret"), settings.client().login());
    }

    @Test
    void pluginWithEndpoints_inheritsOnlyThePrefix() {
        var settings = plugin("eu.journal.endpoints = \"https://eu:1\"");
        assertEquals(Settings.of("https://eu:1"), settings.client());
        assertEquals("pekko/", settings.prefix());
        assertEquals(
                Settings.of("https://eu:1").withLogin("eu", ""),
                plugin("eu.journal { endpoints = \"https://eu:1\", user = eu }").client());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "eu.journal.endpoints = []",
                "eu.journal.endpoints = null, eu.journal.user = eu",
                "eu.journal.prefix = [eu]",
                "eu.journal.user = \"\", eu.journal { endpoints = \"eu:1\", password = secret }",
                "eu.journal.tls.trusted-ca = missing.crt, eu.journal.endpoints = \"eu:1\""
            })
    void invalidSettingOfAPlugin_failsTheStartWithItsFullPath(String wrong) {
        var settings = FIRST_STORE_AND_PLUGIN + "pekko.actor.provider = local\n" + wrong;
        var text = assertThrows(ConfigException.class, () -> TestActorSystems.start("a:1", settings))
                .getMessage();
        assertTrue(text.startsWith("Invalid value at '" + wrong.split(" ")[0] + "'"), text);
        assertFalse(text.contains("secret"), text);
    }

    @Test
    void invalidSetting_failsTheStartBeforeAnyPluginIsUsed() {
        var failure = assertThrows(
                ConfigException.class, () -> TestActorSystems.start("nowhere", "pekko.actor.provider = local"));
        assertTrue(failure.getMessage().contains("actd.endpoints"), failure.getMessage());
    }
}
