package io.actd.node.architecture;

import static io.actd.node.architecture.Repository.ROOT;
import static io.actd.node.architecture.Repository.files;
import static io.actd.node.architecture.Repository.matches;
import static io.actd.node.architecture.Repository.read;
import static io.actd.node.architecture.Repository.sources;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.testkit.Programs;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No test is left out of CI by its tag or its name. {@code ./check --strict} finds those that skip themselves. */
class ContinuousIntegrationTest {
    private static final List<Path> TESTS = sources("src/test", ".java");

    @Test
    void nightlyTag_marksOnlyRepetitionsAndTestsOfARelease() {
        var tagged = Pattern.compile("(?s)@Tag\\(\"nightly\"\\).*?(?:class|void|>) (\\w+)");
        assertEquals(Set.of("ReleaseIT", "KubeletIT", "moreSeeds_getSameResponses"), matches(tagged, TESTS));
    }

    /** The build would run a test with a misspelled tag in the fast tier. */
    @Test
    void everyTag_isKnownToTheBuild() {
        assertEquals(
                Set.of("\"slow\"", "\"nightly\"", "\"isolated\""), matches(Pattern.compile("@Tag\\((.*?)\\)"), TESTS));
    }

    @Test
    void classWithTests_hasANameThatTheBuildFinds() {
        var test = Pattern.compile("(?m)^ {4}@(Parameterized|Repeated)?Test").asPredicate();
        var missed = TESTS.stream()
                .filter(file -> !file.toString().matches(".*(Test|IT)\\.java"))
                .filter(file -> test.test(read(file)) && !isAbstract(file));
        assertEquals(List.of(), missed.toList());
    }

    private static boolean isAbstract(Path file) {
        return Pattern.compile("(?m)^(public )?abstract class ")
                .matcher(read(file))
                .find();
    }

    @Test
    @Tag("slow")
    void workflows_passActionlint() throws Exception {
        var command = new ArrayList<>(List.of(Programs.require("actionlint").toString()));
        files(ROOT.resolve(".github/workflows"), ".yml").forEach(file -> command.add(file.toString()));
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
    }
}
