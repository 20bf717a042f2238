package io.actd.extensions.registry.health;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.fuzzing.FuzzTarget;
import java.util.List;

/**
 * An input is the key of a check, a space and its definition. No definition may add a line to a probe or to the log.
 */
class CheckDefinitionFuzzTest extends FuzzTarget {
    @Override
    protected List<byte[]> seeds() {
        return texts(
                "web/10.0.0.7:80"
                        + " {\"type\":\"http\",\"path\":\"/a?b=%20\",\"headers\":{\"Host\":\"a\\tb\"},\"interval\":\"1m30s\"}",
                "web/[::1]:80"
                        + " {\"type\":\"tcp\",\"target\":\"a.test:1\",\"timeout\":\"1.5s\",\"success_threshold\":2,\"failure_threshold\":1}",
                "web/a.test:80"
                        + " {\"type\":\"grpc\",\"service\":\"a\",\"tls\":true,\"tls_skip_verify\":false,\"tls_server_name\":\"b.test\"}");
    }

    @Override
    protected boolean accepts(byte[] input) {
        int space = Math.max(0, text(input).indexOf(' '));
        var bytes = ByteString.copyFrom(input);
        var definition = DefinitionParser.parse(bytes.substring(0, space), bytes.substring(space));
        switch (definition) {
            case Definition.Invalid(var reason) -> assertMatches("invalid check: \\p{Print}{5,200}", reason);
            case Definition.Valid valid -> {
                var probe = valid.probe();
                assertTrue(valid.interval().toSeconds() >= 1 && probe.timeout().isPositive());
                assertMatches("\\p{Graph}+:[1-9]\\d*", probe.target().toString());
                if (probe.type() == Probe.Type.HTTP) assertMatches("/\\p{Graph}*", probe.resource());
                probe.headers()
                        .forEach((name, value) ->
                                assertMatches("[\\p{Graph}&&[^:]]+: [\t\\p{Print}]*", name + ": " + value));
            }
        }
        return definition instanceof Definition.Valid;
    }

    private static void assertMatches(String pattern, String text) {
        assertTrue(text.matches(pattern), text);
    }
}
