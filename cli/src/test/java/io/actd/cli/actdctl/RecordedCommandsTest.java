package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.extensions.api.tool.GoText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that actdctl against actd prints what etcdctl 3.7.1 printed against etcd. In the recording, {@code $} marks a
 * command, {@code <} its input, and {@code =} its exit status and error.
 */
@Tag("slow")
class RecordedCommandsTest {
    @TempDir
    Path directory;

    private record Recorded(List<String> args, String input, String output, String end) {
        static Recorded of(String block) {
            int end = block.lastIndexOf("\n= ");
            var command = block.substring(0, block.indexOf('\n'));
            int input = command.indexOf(" < ");
            return new Recorded(
                    GoText.splitArgs(input < 0 ? command : command.substring(0, input)),
                    input < 0 ? "" : GoText.unquote(command.substring(input + 3)),
                    block.substring(command.length() + 1, end + 1),
                    block.substring(end + 3).strip());
        }
    }

    private static List<String> parts(String separator) throws IOException {
        try (var file = Objects.requireNonNull(RecordedCommandsTest.class.getResourceAsStream("etcdctl-3.7.1.txt"))) {
            return List.of(new String(file.readAllBytes(), StandardCharsets.UTF_8).split(separator));
        }
    }

    /** Replaces text that differs from run to run: ids, leases, times, Raft terms. */
    private static String comparable(String text, String endpoint) {
        return text.replace(endpoint, "ENDPOINT")
                .replaceAll("\\b[0-9]{15,20}\\b", "ID")
                .replaceAll("\\b[0-9a-f]{15,16}\\b", "HEX")
                .replaceAll("[0-9.]+(ms|µs)|[0-9]+\\.[0-9]+s", "TIME")
                .replaceAll("remaining\\([0-9]+s\\)", "")
                .replaceAll("http://127.0.0.1:[0-9]+", "URL")
                .replaceAll("(raft_term\":|RaftTerm\" : )[0-9]+", "$1T");
    }

    @TestFactory
    Stream<DynamicTest> recordedCommands_matchEtcdctlOutput() throws IOException {
        var tests = new ArrayList<DynamicTest>();
        for (var server : parts("# fresh server\n")) {
            tests.add(DynamicTest.dynamicTest("server " + tests.size(), () -> replay(server)));
        }
        return tests.stream();
    }

    private void replay(String server) throws Exception {
        var name = "data" + server.length();
        try (var member = TestServer.start(directory.resolve(name))) {
            var url = member.clientUrls().getFirst();
            var tool = new ActdctlRunner(url);
            var expected = new StringBuilder();
            var printed = new StringBuilder();
            for (var block : server.split("(?m)^\\$ ")) {
                if (block.isBlank()) continue;
                var recorded = Recorded.of(block);
                var result = tool.runWith(recorded.input, recorded.args.toArray(String[]::new));
                var error = result.err()
                        .lines()
                        .filter(line -> line.startsWith("Error:"))
                        .findFirst();
                var end =
                        "= " + result.exitCode() + error.map(text -> " " + text).orElse("");
                expected.append(recorded.args + "\n" + recorded.output + "= " + recorded.end + "\n");
                printed.append(recorded.args + "\n" + result.out() + end + "\n");
            }
            assertEquals(comparable(expected.toString(), url), comparable(printed.toString(), url));
        }
    }
}
