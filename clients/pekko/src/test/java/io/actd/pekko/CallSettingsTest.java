package io.actd.pekko;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.actd.client.CallInterceptor;
import io.actd.client.Store;
import io.actd.testkit.Ports;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.BootstrapSetup;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The call timeout and the interceptors. No store is needed, because an interceptor sees a call before it is sent. */
public class CallSettingsTest {
    private static final List<String> RANGES = new CopyOnWriteArrayList<>();
    private static final String JOURNAL = "class = io.actd.pekko.persistence.ActdJournal";
    private static ActorSystem system;

    private static CallInterceptor.Listener note(String method, String interceptor) {
        if (method.endsWith("/Range")) RANGES.add(interceptor);
        return (status, elapsed) -> {};
    }

    public record WithSystem(ActorSystem system) implements CallInterceptor {
        @Override
        public Listener onStart(String method, BiConsumer<String, String> headers) {
            return note(method, system.name());
        }
    }

    public record Plain() implements CallInterceptor {
        @Override
        public Listener onStart(String method, BiConsumer<String, String> headers) {
            return note(method, "plain");
        }
    }

    private static Config config(String settings) {
        return ConfigFactory.load(ConfigFactory.parseString(settings));
    }

    @BeforeAll
    static void start() {
        int[] ports = Ports.free(3);
        var config = config("""
                pekko { loglevel = OFF, stdout-loglevel = OFF, fail-mixed-versions = off }
                pekko.coordinated-shutdown.run-by-actor-system-terminate = off
                actd { endpoints = "127.0.0.1:%2$d", interceptors = ["%5$s"] }
                inheriting { %1$s, endpoints = "127.0.0.1:%3$d" }
                own { %1$s, endpoints = "127.0.0.1:%4$d", call-timeout = 7s, interceptors = ["%6$s"] }
                conflicting { %1$s, endpoints = "127.0.0.1:%2$d", call-timeout = 7s }
                """.formatted(
                        JOURNAL, ports[0], ports[1], ports[2], WithSystem.class.getName(), Plain.class.getName()));
        var setup = ActdSetup.create()
                .withCallTimeout(Duration.ofSeconds(8))
                .withInterceptor((method, headers) -> note(method, "setup"));
        system = ActorSystem.create("orders", BootstrapSetup.create(config).and(setup));
    }

    @AfterAll
    static void stop() {
        system.terminate();
    }

    private static void assertClient(Store client, int timeoutSeconds, String... interceptors) {
        assertEquals(Duration.ofSeconds(timeoutSeconds), client.settings().timeout());
        RANGES.clear();
        client.async().get("key");
        assertEquals(List.of(interceptors), RANGES);
    }

    @Test
    void secondStore_inheritsTheTimeoutAndTheInterceptorsUnlessItHasItsOwn() {
        assertClient(ActdStore.get(system).store(), 8, "orders", "setup");
        assertClient(ActdStore.forPlugin(system, "inheriting").store(), 8, "orders", "setup");
        assertClient(ActdStore.forPlugin(system, "own").store(), 7, "plain", "setup");
    }

    @Test
    void callTimeoutInTheConfiguration_isRead() {
        assertEquals(Duration.ofSeconds(5), ActdSettings.of(config("")).calls().timeout());
        assertEquals(
                Duration.ofSeconds(9),
                ActdSettings.of(config("actd.call-timeout = 9s")).calls().timeout());
    }

    @Test
    void sharedClientWithAnotherTimeout_isRefused() {
        var failure = assertThrows(ConfigException.class, () -> ActdStore.forPlugin(system, "conflicting"));
        assertTrue(failure.getMessage().contains("shares its client with actd"), failure.getMessage());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "actd.call-timeout = 0s",
                "actd.interceptors = [com.example.Missing]",
                "actd.interceptors = [java.lang.String]",
                "actd.interceptors = [io.actd.client.CallInterceptor]",
                "eu.interceptors = [com.example.Missing], eu { endpoints = \"127.0.0.1:1\", " + JOURNAL + " }",
                "eu.endpoints = null, eu { call-timeout = 7s, " + JOURNAL + " }"
            })
    void invalidSetting_failsTheStartWithItsName(String wrong) {
        var settings = "pekko.actor.provider = local\n" + wrong;
        var text = assertThrows(ConfigException.class, () -> TestActorSystems.start("127.0.0.1:1", settings))
                .getMessage();
        assertTrue(text.startsWith("Invalid value at '" + wrong.split(" ")[0] + "'"), text);
    }

    @Test
    void circuitBreakerGivesUpFirst_isReported() {
        var config = config("""
                pekko.persistence.journal-plugin-fallback.circuit-breaker.call-timeout = 10s
                usual { %1$s }
                patient { %1$s, circuit-breaker.call-timeout = 20s }
                """.formatted(JOURNAL));
        var timeout = Duration.ofSeconds(10);
        var problem = CircuitBreakerCheck.problem("usual", config, timeout).orElseThrow();
        assertTrue(problem.startsWith("usual.circuit-breaker.call-timeout is 10000 ms"), problem);
        assertEquals(Optional.empty(), CircuitBreakerCheck.problem("usual", config, Duration.ofSeconds(5)));
        assertEquals(Optional.empty(), CircuitBreakerCheck.problem("patient", config, timeout));
    }
}
