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
    void soakTag_marksOnlyRepetitionsAndTestsOfARelease() {
        var tagged = Pattern.compile("(?s)@Tag\\(\"soak\"\\).*?(?:class|void|>) (\\w+)");
        assertEquals(Set.of("ReleaseIT", "KubeletIT", "moreSeeds_getSameResponses"), matches(tagged, TESTS));
    }

    /** {@code ./check} finds the tags in the source text, so it would miss a constant. */
    @Test
    void everyTag_isTheLiteralNameOfATier() {
        assertEquals(
                Set.of("\"slow\"", "\"rotating\"", "\"soak\""), matches(Pattern.compile("@Tag\\((.*?)\\)"), TESTS));
    }

    @Test
    void classWithTests_hasANameThatTheBuildFinds() {
        var test = Pattern.compile("(?m)^ {4}@(Parameterized|Repeated)?Test").asPredicate();
        var missed = TESTS.stream()
                .filter(file -> !file.toString().matches(".*(Test|IT)\\.java"))
                .filter(file -> test.test(read(file)) && !isAbstract(file));
        assertEquals(List.of(), missed.toList());
    }

    /** {@code ./check} would not see that its subclasses belong to a slice. */
    @Test
    void abstractClass_hasNoRotatingTest() {
        var missed =
                TESTS.stream().filter(file -> isAbstract(file) && read(file).contains("(\"rotating\")"));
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
