package io.actd.node.architecture;

import static io.actd.node.architecture.Repository.ROOT;
import static io.actd.node.architecture.Repository.read;
import static io.actd.node.architecture.Repository.sources;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * {@code docs/design/raft-paper.md} names an existing test for each sentence of the Raft paper, or says why there is
 * none.
 */
class RaftPaperCoverageTest {
    private static final Path RAFT_TESTS = ROOT.resolve("raft/src/test");
    private static final Path SCENARIOS = RAFT_TESTS.resolve("resources/scenarios");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| ([FT]?[\\d.]+)-(\\d+) \\| ([^|]+) \\| ([^|]+) \\|$");
    private static final Pattern TEST = Pattern.compile("`(\\w+(?:Test|IT))\\.(\\w+)`");
    private static final Pattern SCENARIO = Pattern.compile("`([a-z0-9-]+\\.txt)`");
    private static final Pattern SAFETY_PROPERTY = Pattern.compile("`SafetyChecker: ([^`]+)`");

    @Test
    void sentences_areNumberedAndHaveATestOrAReason() {
        var section = "";
        int number = 0;
        for (var row : rows()) {
            number = row.group(1).equals(section) ? number + 1 : 1;
            section = row.group(1);
            assertEquals(number, Integer.parseInt(row.group(2)), row.group());
            boolean named = Stream.of(TEST, SCENARIO, SAFETY_PROPERTY)
                    .anyMatch(kind -> kind.matcher(row.group(4)).find());
            assertTrue(named != row.group(4).startsWith("none: "), row.group());
        }
    }

    @Test
    void namedTests_exist() {
        var tests = tests();
        var checker = read(RAFT_TESTS.resolve("java/io/actd/raft/SafetyChecker.java"));
        var missing = new TreeSet<String>();
        for (var row : rows()) {
            collectMissing(missing, row, TEST, name -> hasTest(tests.getOrDefault(name.group(1), ""), name.group(2)));
            collectMissing(missing, row, SCENARIO, name -> Files.exists(SCENARIOS.resolve(name.group(1))));
            collectMissing(missing, row, SAFETY_PROPERTY, name -> checker.contains('"' + name.group(1) + '"'));
        }
        assertEquals(Set.of(), missing);
    }

    /** All table rows except the headers; each must be a numbered sentence. */
    private static List<MatchResult> rows() {
        var page = read(ROOT.resolve("docs/design/raft-paper.md"));
        var rows = ROW.matcher(page).results().toList();
        var lines = page.lines()
                .filter(line -> line.startsWith("| ") && !line.startsWith("| no. "))
                .toList();
        assertEquals(lines, rows.stream().map(MatchResult::group).toList());
        assertFalse(rows.isEmpty());
        return rows;
    }

    private static void collectMissing(
            Set<String> missing, MatchResult row, Pattern kind, Predicate<MatchResult> exists) {
        kind.matcher(row.group(4)).results().filter(exists.negate()).forEach(name -> missing.add(name.group()));
    }

    private static boolean hasTest(String source, String method) {
        return Pattern.compile("@(Test|ParameterizedTest)\\b((?!\\bvoid\\b)[\\s\\S])*\\bvoid " + method + "\\(")
                .matcher(source)
                .find();
    }

    /** Sources by the simple name of their class; two classes may share one. */
    private static Map<String, String> tests() {
        var tests = new HashMap<String, String>();
        for (var file : sources("src/test", ".java")) {
            tests.merge(file.getFileName().toString().replace(".java", ""), read(file), String::concat);
        }
        return tests;
    }
}
