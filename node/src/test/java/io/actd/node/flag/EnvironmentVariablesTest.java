package io.actd.node.flag;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.actd.extensions.api.ConfigException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Spec OP-4 to OP-6. */
class EnvironmentVariablesTest {
    private final FlagTable table = FlagTable.load();

    private FlagValues apply(Map<String, String> environment, String... args) throws Exception {
        var settings = CommandLine.parse(table, List.of(args));
        EnvironmentVariables.apply(table, settings, environment);
        return settings;
    }

    @Test // OP-4
    void variable_setsItsFlag() throws Exception {
        assertEquals("/x", apply(Map.of("ETCD_DATA_DIR", "/x")).text("data-dir"));
        assertEquals(
                "http://127.0.0.1:1",
                apply(Map.of("ETCD_LISTEN_CLIENT_URLS", "http://127.0.0.1:1")).text("listen-client-urls"));
    }

    @Test // OP-4
    void emptyVariable_isIgnored() throws Exception {
        assertFalse(apply(Map.of("ETCD_NAME", "")).isSet("name"));
    }

    @Test // OP-4
    void invalidValue_errorNamesTheVariable() {
        var error = assertThrows(ConfigException.class, () -> apply(Map.of("ETCD_HEARTBEAT_INTERVAL", "abc")));
        assertEquals("invalid value \"abc\" for ETCD_HEARTBEAT_INTERVAL: parse error", error.getMessage());
    }

    @Test // OP-5
    void flagAndVariableBothSet_isRejected() {
        var error = assertThrows(ShadowedVariableException.class, () -> apply(Map.of("ETCD_NAME", "a"), "--name=a"));
        assertEquals("ETCD_NAME=a", error.variable());
    }

    @Test // OP-6
    void unknownVariable_logsWarning() throws Exception {
        var logger = (Logger) LoggerFactory.getLogger(EnvironmentVariables.class);
        var events = new ListAppender<ILoggingEvent>();
        events.start();
        logger.addAppender(events);
        try {
            var settings = apply(Map.of("ETCD_FOO", "x", "ETCD_VERIFY", "all", "ETCD_VERSION", "3", "PATH", "/bin"));
            assertFalse(settings.isSet("version"));
        } finally {
            logger.detachAppender(events);
        }
        assertEquals(
                List.of(
                        "WARN unrecognized environment variable: ETCD_FOO=x",
                        "WARN unrecognized environment variable: ETCD_VERSION=3"),
                events.list.stream()
                        .map(event -> event.getLevel() + " " + event.getMessage() + ": "
                                + event.getKeyValuePairs().getFirst().value)
                        .toList());
    }

    @Test // OP-9
    void deprecatedVariable_setsCurrentFlag() throws Exception {
        assertEquals(
                "1m",
                apply(Map.of("ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME", "1m")).text("corrupt-check-time"));
    }
}
