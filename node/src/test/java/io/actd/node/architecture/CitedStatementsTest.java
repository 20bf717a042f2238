package io.actd.node.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Every statement about etcd's behaviour that code, tests and documents cite stands in {@code docs/design/spec}. */
class CitedStatementsTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path SPEC = ROOT.resolve("docs").resolve("spec");

    /** {@code W-16}, {@code L-10 to L-14}, {@code MT-2…4}, {@code W-1, 3}: the number is repeated only if it must be. */
    private static final Pattern STATEMENTS = Pattern.compile(
            "\\b(H|O|LM|MD|R|K|P|RG|RS|D|TX|C|W|L|LK|EL|A|M|MT|OP|FM|CT)-(\\d{1,2}|1\\d\\d)\\b(?:(?: to |…|–)(?:[A-Z]{1,2}-)?(\\d+))?((?:, \\d+\\b)*)");

    private static final Pattern DEFINED = Pattern.compile("^- \\*\\*([A-Z]{1,2}-\\d+)\\*\\* ", Pattern.MULTILINE);
    private static final Pattern SECTION = Pattern.compile("\\b([a-z]+\\.md)\\)? §(\\d+(?:\\.\\d+)?)");

    @Test
    void everyStatementThatIsCited_isThere_once() {
        var defined = new ArrayList<String>();
        for (var page : files(SPEC, ".md")) {
            DEFINED.matcher(read(page)).results().forEach(found -> defined.add(found.group(1)));
        }
        assertEquals(new TreeSet<>(defined).size(), defined.size(), "a statement stands there twice: " + defined);
        var missing = cited(any -> true);
        missing.removeAll(defined);
        assertEquals(new TreeSet<>(), missing);
    }

    @Test
    void everySectionThatIsCited_isThere() {
        var missing = new TreeSet<String>();
        int cited = 0;
        for (var file : sources(any -> true)) {
            if (read(file).contains("pec §")) missing.add(file + " cites a section without its page");
            var sections = SECTION.matcher(read(file));
            while (sections.find()) {
                cited++;
                var page = SPEC.resolve(sections.group(1));
                var heading = Pattern.compile("^##+ " + Pattern.quote(sections.group(2)) + "\\.? ", Pattern.MULTILINE);
                if (!Files.exists(page) || !heading.matcher(read(page)).find()) missing.add(sections.group());
            }
        }
        assertEquals(new TreeSet<>(), missing);
        assertTrue(cited > 50, "only " + cited);
    }

    @Test
    void statementsOfTheClientApiThatNoTestCites_areListedWithTheirReason() {
        var uncited = new TreeSet<String>();
        for (var page : files(SPEC, ".md")) {
            DEFINED.matcher(read(page)).results().forEach(found -> uncited.add(found.group(1)));
        }
        uncited.removeIf(statement -> statement.matches("(OP|FM|CT)-.*"));
        uncited.removeAll(cited(file -> file.toString().contains("/src/test/")));
        assertEquals(in(read(SPEC.resolve("README.md")).split("## Cited by no test", 2)[1]), uncited);
    }

    private static SortedSet<String> cited(Predicate<Path> where) {
        var cited = new TreeSet<String>();
        sources(where).forEach(file -> cited.addAll(in(read(file))));
        return cited;
    }

    /** Code, contracts and documents, but for this test. */
    private static List<Path> sources(Predicate<Path> where) {
        var all = new ArrayList<Path>(files(ROOT.resolve("docs"), ".md"));
        try (Stream<Path> modules = Files.list(ROOT)) {
            for (var module : modules.toList()) {
                if (module.toString().endsWith(".md")) all.add(module);
                all.addAll(files(module.resolve("src"), ".java", ".proto"));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        all.removeIf(file -> file.endsWith("CitedStatementsTest.java") || !where.test(file));
        return all;
    }

    private static List<Path> files(Path directory, String... endings) {
        if (!Files.isDirectory(directory)) return List.of();
        try (var files = Files.walk(directory)) {
            return files.filter(file -> Arrays.stream(endings).anyMatch(file.toString()::endsWith))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SortedSet<String> in(String text) {
        var found = new TreeSet<String>();
        var matcher = STATEMENTS.matcher(text);
        while (matcher.find()) {
            var letters = matcher.group(1) + "-";
            int first = Integer.parseInt(matcher.group(2));
            int last = matcher.group(3) == null ? first : Integer.parseInt(matcher.group(3));
            for (int number = first; number <= last; number++) found.add(letters + number);
            for (var further : matcher.group(4).split(", ")) {
                if (!further.isEmpty()) found.add(letters + Integer.parseInt(further));
            }
        }
        return found;
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
