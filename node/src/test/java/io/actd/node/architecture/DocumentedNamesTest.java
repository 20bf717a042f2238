package io.actd.node.architecture;

import static io.actd.node.architecture.Repository.ROOT;
import static io.actd.node.architecture.Repository.files;
import static io.actd.node.architecture.Repository.matches;
import static io.actd.node.architecture.Repository.read;
import static io.actd.node.architecture.Repository.sources;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.actd.grpc.metrics.ApiMetrics.Format;
import io.actd.grpc.metrics.MetricRegistry.Viewer;
import io.actd.node.config.NodeConfig;
import io.actd.node.metrics.NodeMetrics;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The invariants, failpoints and metrics that documents and dashboards name are those of the code. */
class DocumentedNamesTest {
    private static final List<Path> CODE = sources("src/main", ".java").stream()
            .filter(file -> !file.startsWith(ROOT.resolve("testing")))
            .toList();
    private static final String NAME = "\"([a-z0-9]+(?:-[a-z0-9]+)+)\"";

    @Test
    void invariantsPage_listsTheCheckedInvariants() {
        // The condition may contain calls and commas; the name is the first kebab-case string after it.
        var checked = matches(Pattern.compile("Invariant\\s*\\.check\\((?:(?!Invariant\\.check)[^;])*?" + NAME), CODE);
        assertFalse(checked.isEmpty());
        assertEquals(firstColumn("docs/design/invariants.md"), checked);
    }

    @Test
    void failpointsPage_listsTheFailpoints() {
        var failpoints = matches(Pattern.compile("\\bhit\\(\\s*" + NAME), CODE);
        assertFalse(failpoints.isEmpty());
        assertEquals(firstColumn("docs/design/failpoints.md"), failpoints);
    }

    @Test
    void alertsAndDashboard_useExistingMetrics() {
        var used = matches(
                Pattern.compile("\\b((?:etcd|actd|process|grpc_server)_[a-z_]+?)(?:_bucket)?\\b"),
                files(ROOT.resolve("deploy/helm/actd/monitoring"), ".yaml", ".json"));
        assertFalse(used.isEmpty());
        used.removeAll(matches(Pattern.compile("\"([a-z]+_[a-z_]+)\""), CODE));
        // The Prometheus client defines the process metrics.
        var scrape = NodeMetrics.create(NodeConfig.parse(Map.of())).api().exposition(Format.TEXT, Viewer.ANONYMOUS);
        used.removeAll(matches(Pattern.compile("(?m)^(process_\\w+) "), new String(scrape, StandardCharsets.UTF_8)));
        assertEquals(new TreeSet<>(), used);
    }

    @Test
    void architectureOverview_namesExistingTypes() {
        var named = matches(Pattern.compile("`([A-Z][a-z]\\w+)`"), read(ROOT.resolve("ARCHITECTURE.md")));
        assertFalse(named.isEmpty());
        var files = new ArrayList<>(CODE);
        files.addAll(sources("src/test", "ArchitectureTest.java"));
        named.removeAll(matches(Pattern.compile("\\b(?:class|interface|record|enum) (\\w+)"), files));
        assertEquals(new TreeSet<>(), named);
    }

    private static SortedSet<String> firstColumn(String page) {
        return matches(Pattern.compile("(?m)^\\| `([a-z0-9-]+)` \\|"), read(ROOT.resolve(page)));
    }
}
