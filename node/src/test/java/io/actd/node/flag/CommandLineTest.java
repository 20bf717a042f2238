package io.actd.node.flag;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.api.ConfigException;
import io.actd.node.config.NodeConfig;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Spec operations.md §1: the syntax of Go's flags. */
class CommandLineTest {
    private final FlagTable table = FlagTable.load();

    private FlagValues parse(String... args) throws Exception {
        return CommandLine.parse(table, List.of(args));
    }

    private String usageError(String... args) {
        return String.valueOf(
                assertThrows(UsageException.class, () -> parse(args)).getMessage());
    }

    @Test // OP-1
    void anyDashAndValueSyntax_isAccepted() throws Exception {
        assertEquals("a", parse("--name=a").text("name"));
        assertEquals("a", parse("-name=a").text("name"));
        assertEquals("a", parse("--name", "a").text("name"));
        assertEquals("a", parse("-name", "a").text("name"));
        assertEquals("", parse("--name=").text("name"));
        assertEquals("b", parse("--name=a", "--name=b").text("name"));
    }

    @Test // OP-1
    void booleanFlag_doesNotConsumeNextArgument() throws Exception {
        assertTrue(parse("--force-new-cluster").bool("force-new-cluster"));
        assertFalse(parse("--pre-vote=false").bool("pre-vote"));
        var stray = assertThrows(ConfigException.class, () -> parse("--pre-vote", "false"));
        assertEquals("\"false\" is not a valid flag", stray.getMessage());
    }

    @ParameterizedTest // OP-1
    @CsvSource({"1,true", "t,true", "T,true", "TRUE,true", "True,true", "0,false", "f,false", "F,false", "FALSE,false"})
    void goBooleanSpellings_areAccepted(String text, boolean value) throws Exception {
        assertEquals(value, parse("--pre-vote=" + text).bool("pre-vote"));
    }

    @Test // OP-1
    void doubleDash_terminatesFlags() throws Exception {
        assertEquals("a", parse("--name=a", "--").text("name"));
        var stray = assertThrows(ConfigException.class, () -> parse("--", "--name=a"));
        assertEquals("\"--name=a\" is not a valid flag", stray.getMessage());
    }

    @Test
    void misspelledFlag_getsASuggestion() {
        assertEquals("flag provided but not defined: -datadir\nDid you mean --data-dir?", usageError("--datadir=x"));
        assertEquals("flag provided but not defined: -nmae\nDid you mean --name?", usageError("--nmae"));
        assertEquals(
                "flag provided but not defined: -avoidslow\nDid you mean --avoid-slow-members?",
                usageError("--avoidslow"));
        assertEquals("flag provided but not defined: -port", usageError("--port"));
    }

    @Test // §1 table: exit 2
    void usageError_namesTheFlag() {
        assertEquals("flag provided but not defined: -foo", usageError("--foo"));
        assertEquals("flag needs an argument: -name", usageError("--name"));
        assertEquals(
                "invalid value \"abc\" for flag -heartbeat-interval: parse error",
                usageError("--heartbeat-interval=abc"));
        assertEquals("invalid value \"-1\" for flag -max-wals: parse error", usageError("--max-wals=-1"));
        assertEquals("invalid boolean value \"x\" for -pre-vote: parse error", usageError("--pre-vote=x"));
        // OP-2: a bare number is no duration
        assertEquals(
                "invalid value \"3\" for flag -grpc-keepalive-interval: parse error",
                usageError("--grpc-keepalive-interval=3"));
    }

    @ParameterizedTest // V1
    @CsvSource({
        "http://localhost:2379/, 'URL must not contain a path: http://localhost:2379/'",
        "ftp://localhost:2379, 'URL scheme must be http, https, unix, or unixs: ftp://localhost:2379'",
        "localhost:2379, 'URL scheme must be http, https, unix, or unixs: localhost:2379'",
        "http://localhost, 'URL address does not have the form \"host:port\": http://localhost'",
    })
    void invalidUrl_isRejected(String url, String reason) {
        assertEquals(
                "invalid value \"" + url + "\" for flag -listen-client-urls: " + reason,
                usageError("--listen-client-urls", url));
    }

    @Test // V6
    void unknownClusterState_isRejected() {
        assertTrue(usageError("--initial-cluster-state=foo")
                .startsWith("invalid value \"foo\" for flag -initial-cluster-state: "));
    }

    @Test // OP-21
    void unknownFeatureGate_isRejected() {
        assertTrue(usageError("--feature-gates=Foo=true").endsWith("unrecognized feature gate: Foo"));
    }

    @Test // OP-21
    void namedGate_overridesItsStage() throws Exception {
        var gates = parse("--feature-gates=LeaseCheckpoint=false,AllAlpha=true").gates();
        assertEquals(false, gates.get(FeatureGate.LeaseCheckpoint));
        assertEquals(true, gates.get(FeatureGate.CompactHashCheck));
        assertEquals(true, gates.get(FeatureGate.FastLeaseKeepAlive));
    }

    @Test // OP-21, L-7
    void leaseCheckpoints_areEnabledByDefault() throws Exception {
        assertEquals(Duration.ofMinutes(5), NodeConfig.of(parse()).member().leaseCheckpointInterval());
        var off = parse("--feature-gates=LeaseCheckpoint=false");
        assertEquals(Duration.ZERO, NodeConfig.of(off).member().leaseCheckpointInterval());
        assertEquals(false, off.gates().get(FeatureGate.LeaseCheckpointPersist));
    }

    @Test // OP-9
    void deprecatedName_worksUnlessCombinedWithCurrent() throws Exception {
        var old =
                parse("--experimental-watch-progress-notify-interval=5s", "--experimental-initial-corrupt-check=true");
        assertEquals(Duration.ofSeconds(5), old.duration("watch-progress-notify-interval"));
        assertEquals(true, old.gates().get(FeatureGate.InitialCorruptCheck));
        var both = assertThrows(
                ConfigException.class, () -> parse("--experimental-corrupt-check-time=1m", "--corrupt-check-time=1m"));
        assertEquals(
                "cannot set --experimental-corrupt-check-time and --corrupt-check-time at the same time, "
                        + "please use --corrupt-check-time only",
                both.getMessage());
    }

    @Test // OP-8
    void obsoleteFlags_areAccepted() throws Exception {
        parse("--snapshot", "--config=x", "--max-retry-attempts", "3", "-vv");
    }

    @Test // §2
    void everyDefault_isValidForItsType() {
        for (var flag : table.flags()) {
            if (!flag.defaultValue().isEmpty()) {
                assertDoesNotThrow(() -> flag.type().check(flag.defaultValue()), flag.name());
            }
        }
    }

    @Test // OP-9
    void deprecatedGateFlag_actsLikeItsGate() throws Exception {
        var off = parse("--experimental-enable-lease-checkpoint=false").gates();
        assertEquals(parse("--feature-gates=LeaseCheckpoint=false").gates(), off);
        var both = parse("--feature-gates=CompactHashCheck=false", "--experimental-compact-hash-check-enabled");
        assertEquals(false, both.gates().get(FeatureGate.CompactHashCheck));
    }

    @Test
    void initialClusterWithEmptyElements_isAccepted() throws Exception {
        var cluster = parse("--initial-cluster=,a=http://a:1,,b=http://b:1,").urlMap("initial-cluster");
        assertEquals(List.of("a", "b"), List.copyOf(cluster.keySet()));
    }
}
