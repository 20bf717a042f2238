package io.actd.node.architecture;

import static io.actd.node.architecture.Repository.ROOT;
import static io.actd.node.architecture.Repository.documents;
import static io.actd.node.architecture.Repository.files;
import static io.actd.node.architecture.Repository.matches;
import static io.actd.node.architecture.Repository.read;
import static io.actd.node.architecture.Repository.sources;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Relative links and their anchors resolve, in the checkout and in the release archive. */
class DocumentationLinksTest {
    private static final Pattern LINK = Pattern.compile("]\\((?![a-z]+:)([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");

    @Test
    void linksInTheCheckout_resolve() {
        assertEquals(List.of(), brokenLinks(documents()));
    }

    @Test
    void linksInTheReleaseArchive_resolve(@TempDir Path archive) throws Exception {
        var copy = new ProcessBuilder(
                "sh", ROOT.resolve("deploy/copy-documentation.sh").toString(), archive.toString());
        assertEquals(0, copy.start().waitFor());
        assertTrue(Files.exists(archive.resolve("docs/README.md")));
        assertEquals(List.of(), brokenLinks(files(archive, ".md")));
    }

    @Test
    void missingFileOrAnchor_isReported(@TempDir Path directory) throws Exception {
        var page = Files.writeString(
                directory.resolve("a.md"), "# The `--x` flag\n[1](#the---x-flag) [2](a.md#y) [3](b.md)");
        assertEquals(List.of(page + ": a.md#y", page + ": b.md"), brokenLinks(List.of(page)));
    }

    @Test
    void index_linksEveryPage() {
        var index = ROOT.resolve("docs/README.md");
        var unlinked = new ArrayList<>(files(ROOT.resolve("docs"), ".md"));
        unlinked.remove(index);
        for (var link : matches(LINK, read(index))) {
            var target = index.resolveSibling(link).normalize();
            // A link to a directory or to its own index covers its pages.
            unlinked.removeIf(page -> page.startsWith(
                    target.endsWith("README.md") && !target.getParent().equals(ROOT) ? target.getParent() : target));
        }
        assertEquals(List.of(), unlinked);
    }

    @Test
    void pagesNamedInCodeAndDeploymentFiles_exist() {
        var files = new ArrayList<>(sources("src", ".java", ".conf", ".table", ".sh", ".proto"));
        files.addAll(files(ROOT.resolve("deploy"), ".yaml", ".service"));
        var missing = matches(Pattern.compile("\\b(docs/[\\w/-]+\\.md)"), files);
        missing.removeIf(page -> Files.exists(ROOT.resolve(page)));
        assertEquals(List.of(), List.copyOf(missing));
    }

    private static List<String> brokenLinks(List<Path> pages) {
        var broken = new ArrayList<String>();
        for (var page : pages) {
            for (var link : matches(LINK, prose(page))) {
                var parts = link.split("#", 2);
                var target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
                if (!Files.exists(target)
                        || (parts.length > 1 && !anchors(target).contains(parts[1]))) {
                    broken.add(page + ": " + link);
                }
            }
        }
        return broken;
    }

    /** The anchors that GitHub generates for the headings. */
    private static List<String> anchors(Path page) {
        return matches(HEADING, prose(page)).stream()
                .map(heading -> heading.toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\p{L}\\d _-]", "")
                        .replace(' ', '-'))
                .toList();
    }

    private static String prose(Path page) {
        return read(page).replaceAll("(?s)```.*?```", "");
    }
}
