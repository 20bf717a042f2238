package io.actd.node.architecture;

import static io.actd.node.architecture.Repository.ROOT;
import static io.actd.node.architecture.Repository.documents;
import static io.actd.node.architecture.Repository.files;
import static io.actd.node.architecture.Repository.read;
import static io.actd.node.architecture.Repository.sources;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Every statement about etcd's behaviour that is cited exists in {@code docs/design/spec}. */
class SpecCitationsTest {
    private static final Path SPEC = ROOT.resolve("docs/design/spec");

    /** {@code W-16}, {@code L-10 to L-14}, {@code MT-2…4}, {@code W-1, 3}. */
    private static final Pattern STATEMENTS = Pattern.compile(
            "\\b(H|O|LM|MD|R|K|P|RG|RS|D|TX|C|W|L|LK|EL|A|M|MT|OP|FM|CT)-(\\d{1,2}|1\\d\\d)\\b(?:(?: to |…|–)(?:[A-Z]{1,2}-)?(\\d+))?((?:, \\d+\\b)*)");

    private static final Pattern DEFINED = Pattern.compile("^- \\*\\*([A-Z]{1,2}-\\d+)\\*\\* ", Pattern.MULTILINE);
    private static final Pattern SECTION = Pattern.compile("\\b([a-z]+\\.md)\\)? §(\\d+(?:\\.\\d+)?)");

    @Test
    void citedStatements_areDefinedExactlyOnce() {
        var defined = new ArrayList<String>();
        for (var page : files(SPEC, ".md")) {
            DEFINED.matcher(read(page)).results().forEach(match -> defined.add(match.group(1)));
        }
        assertEquals(new TreeSet<>(defined).size(), defined.size(), "a statement is defined twice: " + defined);
        var missing = cited(any -> true);
        missing.removeAll(defined);
        assertEquals(new TreeSet<>(), missing);
    }

    @Test
    void citedSections_exist() {
        var missing = new TreeSet<String>();
        int cited = 0;
        for (var file : citingFiles(any -> true)) {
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
    void apiStatementsThatNoTestCites_areListedWithTheirReason() {
        var uncited = new TreeSet<String>();
        for (var page : files(SPEC, ".md")) {
            DEFINED.matcher(read(page)).results().forEach(match -> uncited.add(match.group(1)));
        }
        uncited.removeIf(statement -> statement.matches("(OP|FM|CT)-.*"));
        uncited.removeAll(cited(file -> file.toString().contains("/src/test/")));
        assertEquals(statementsIn(read(SPEC.resolve("README.md")).split("## Cited by no test", 2)[1]), uncited);
    }

    private static SortedSet<String> cited(Predicate<Path> where) {
        var cited = new TreeSet<String>();
        citingFiles(where).forEach(file -> cited.addAll(statementsIn(read(file))));
        return cited;
    }

    private static List<Path> citingFiles(Predicate<Path> where) {
        var all = new ArrayList<>(documents());
        all.addAll(sources("src", ".java", ".proto"));
        all.removeIf(file -> file.endsWith("SpecCitationsTest.java") || !where.test(file));
        return all;
    }

    private static SortedSet<String> statementsIn(String text) {
        var statements = new TreeSet<String>();
        var matcher = STATEMENTS.matcher(text);
        while (matcher.find()) {
            var letters = matcher.group(1) + "-";
            int first = Integer.parseInt(matcher.group(2));
            int last = matcher.group(3) == null ? first : Integer.parseInt(matcher.group(3));
            for (int number = first; number <= last; number++) statements.add(letters + number);
            for (var further : matcher.group(4).split(", ")) {
                if (!further.isEmpty()) statements.add(letters + Integer.parseInt(further));
            }
        }
        return statements;
    }
}
