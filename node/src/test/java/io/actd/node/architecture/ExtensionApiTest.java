package io.actd.node.architecture;

import static io.actd.node.architecture.Repository.ROOT;
import static io.actd.node.architecture.Repository.files;
import static io.actd.node.architecture.Repository.read;
import static io.actd.node.architecture.Repository.sources;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Sets;
import io.actd.extensions.Extensions;
import io.actd.raft.Membership;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules of {@code docs/design/internals/extensions.md}. They are about the types that a source file names. */
class ExtensionApiTest {
    private static final Path FEATURES = ROOT.resolve("extensions/src/main/java/io/actd/extensions");
    private static final Pattern COMMENT = Pattern.compile("(?ms)^\\s*/\\*.*?\\*/");
    private static final Pattern TYPE = Pattern.compile("\\bio\\.actd\\.(?:[a-z]\\w*\\.)+[A-Z]\\w*");
    private static final int MAX_API_TYPES = 68;

    /** The module {@code raft} depends only on the JDK, so its types cannot have the annotation. */
    private static final Set<String> API_OF_RAFT = Set.of(Membership.class.getName());

    private static final Set<String> API = Sets.union(
            API_OF_RAFT,
            sources("src/main", ".java").stream()
                    .filter(file -> read(file).contains("\n@ExtensionApi\n"))
                    .map(file -> file.toString()
                            .replaceAll(".*/src/main/java/|\\.java$", "")
                            .replace('/', '.'))
                    .collect(Collectors.toSet()));

    static Stream<String> features() {
        return files(FEATURES, ".java").stream()
                .map(FEATURES::relativize)
                .filter(file -> file.getNameCount() > 1 && !file.startsWith("api"))
                .map(file -> file.getName(0).toString())
                .distinct()
                .sorted();
    }

    private static Stream<String> typesIn(Path file) {
        return TYPE.matcher(COMMENT.matcher(read(file)).replaceAll(""))
                .results()
                .map(match -> match.group());
    }

    /** Returns the types of the core that the files below a folder name. */
    private static Set<String> coreTypes(String folder) {
        return files(FEATURES.resolve(folder), ".java").stream()
                .flatMap(ExtensionApiTest::typesIn)
                .filter(type -> !type.matches("io\\.actd\\.(protocol|extensions|raft\\.invariant)\\..*"))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Path packageInfo(String feature) {
        return FEATURES.resolve(feature).resolve("package-info.java");
    }

    private static boolean belongsToATool(Path file) {
        return file.toString().matches(".*/io/actd/(cli/.*|extensions/\\w+/(tool|restore|files)/\\w+\\.java)");
    }

    @ParameterizedTest
    @MethodSource("features")
    void feature_namesOnlyTheApi(String feature) {
        assertEquals(
                Set.of(),
                Sets.difference(coreTypes(feature), API),
                feature + " may name only types with @ExtensionApi; see docs/design/internals/extensions.md");
    }

    @Test
    void api_isSmallAndHasOnlyWhatFeaturesName() {
        assertTrue(API.size() <= MAX_API_TYPES, API.size() + " types are in the API");
        var named = features().flatMap(feature -> coreTypes(feature).stream()).collect(Collectors.toSet());
        assertEquals(Set.of(), Sets.difference(API, named), "no feature names these types");
    }

    @Test
    void eachFolder_isListedOnceAndDescribed() {
        var listed = Extensions.ALL.stream()
                .map(extension -> extension.getClass().getPackageName().replace("io.actd.extensions.", ""));
        assertEquals(features().toList(), listed.sorted().toList(), "the features in Extensions.ALL");
        features()
                .forEach(feature ->
                        assertTrue(read(packageInfo(feature)).startsWith("/**"), feature + " has no description"));
    }

    /** A member runs without the libraries of the tools. The commands of one feature may use another feature. */
    @Test
    void codeOfAMember_namesNoToolAndNoOtherFeature() {
        var ofExtensions = Pattern.compile("io\\.actd\\.extensions\\.(\\w+)\\.(tool\\.|restore\\.|files\\.)?.*");
        var code = Stream.concat(
                        files(ROOT.resolve("node/src/main"), ".java").stream(), files(FEATURES, ".java").stream())
                .filter(file -> !belongsToATool(file) && !file.equals(FEATURES.resolve("Extensions.java")));
        code.forEach(file -> typesIn(file)
                .map(ofExtensions::matcher)
                .filter(type -> type.matches())
                .forEach(type -> {
                    boolean allowed = type.group(1).equals("api")
                            || file.startsWith(FEATURES.resolve(type.group(1)))
                            || file.startsWith(FEATURES.resolve("doctor"));
                    assertTrue(allowed && type.group(2) == null, file + " uses " + type.group());
                }));
    }
}
