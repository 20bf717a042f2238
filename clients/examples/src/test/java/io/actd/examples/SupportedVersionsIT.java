package io.actd.examples;

import static io.actd.examples.ConsumerIT.PEKKO_PAGES;
import static io.actd.examples.ConsumerIT.blocks;
import static io.actd.examples.ConsumerIT.dependency;
import static io.actd.examples.ConsumerIT.take;
import static io.actd.examples.ConsumerIT.template;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the packaged libraries and the tutorials on Java 17, with several versions of Pekko and Scala. */
@ActdTest
@Tag("slow")
class SupportedVersionsIT {
    private static final List<String> JAVA_TUTORIAL = List.of("docs/tutorials/java.md");
    private static final List<String> PEKKO_TUTORIAL = List.of("docs/tutorials/pekko.md");
    private static final String MAIN = "/src/main/java/Main.java";

    private static Path jdk;
    private static MavenProjects projects;
    private static String mavenOutput;

    @TempDir
    Path logs;

    @BeforeAll
    static void build(@TempDir Path dir) throws Exception {
        projects = new MavenProjects(dir);
        jdk = findJdk17();
        projects.create("client", actd("client"));
        projects.write("client" + MAIN, template("Concurrency", ""));
        createPluginProject("oldest-scala3", "3", "1.1.3", "1.1.3");
        // pekko-discovery stays at the version of this build, so the test allows mixed versions.
        if (pluginProjects().contains("newest")) createPluginProject("newest", "2.13", "1.7.0", "1.2.1");
        createProjectWithAnyVersion();
        createScalaProject();
        createTutorials();
        mavenOutput = projects.build();
    }

    /** Looks beside the JDK that runs this test, unless {@code -Dactd.jdk17=DIR} is given. */
    private static Path findJdk17() throws IOException {
        var given = System.getProperty("actd.jdk17");
        if (given != null) return Path.of(given);
        for (var home :
                MavenProjects.list(Path.of(System.getProperty("java.home")).getParent())) {
            var release = home.resolve("release");
            if (Files.exists(release) && Files.readString(release).contains("JAVA_VERSION=\"17")) return home;
        }
        return Assumptions.abort("Java 17 was not found: set -Dactd.jdk17=DIR");
    }

    private static void createPluginProject(String name, String scala, String version, String discoveryVersion)
            throws IOException {
        projects.create(
                name,
                actd("pekko-persistence")
                        + pekko("actor_" + scala, version)
                        + pekko("cluster-typed_" + scala, version)
                        + pekko("persistence-typed_" + scala, version)
                        + pekko("discovery_" + scala, discoveryVersion));
        projects.write(name + MAIN, template("Plugins", ""));
    }

    /** Its Pekko reports {@code -Dpekko.version} as its version. */
    private static void createProjectWithAnyVersion() throws IOException {
        createPluginProject("any", "2.13", "1.2.1", "1.2.1");
        projects.write("any/src/main/java/org/apache/pekko/Version$.java", """
                package org.apache.pekko;
                public class Version$ {
                    public static final Version$ MODULE$ = new Version$();
                    public String current() { return System.getProperty("pekko.version"); }
                }
                """);
    }

    private static void createScalaProject() throws IOException {
        projects.create(
                "scala",
                dependency("org.scala-lang", "scala-compiler", "2.13.18")
                        + pekko("persistence-typed_2.13", "1.7.0")
                        + String.join("", blocks(PEKKO_PAGES, "xml")));
    }

    private static void createTutorials() throws IOException {
        var nowhere = "127.0.0.1:" + Ports.free();
        var java = blocks(JAVA_TUTORIAL, "java");
        projects.create("shop", take(blocks(List.of("docs/reference/java-client.md"), "xml"), "actd-junit5"));
        projects.setProperty("shop", "jvm", jdk.resolve("bin/java").toString());
        projects.setProperty("shop", "maven.test.failure.ignore", "true");
        projects.write("shop/src/test/java/ShopTest.java", take(java, "class ShopTest"));
        projects.write("shop/src/test/java/Shop.java", take(java, "class Shop"));
        projects.write(
                "shop/src/test/java/OtherTest.java",
                "class OtherTest { @org.junit.jupiter.api.Test void passes() {} }");

        projects.create("bank", take(blocks(PEKKO_TUTORIAL, "xml"), "actd-pekko"));
        projects.write("bank" + MAIN, """
                import org.apache.pekko.actor.typed.ActorSystem;
                import org.apache.pekko.actor.typed.javadsl.Behaviors;
                public class Main {
                    public static void main(String[] args) { ActorSystem.create(Behaviors.empty(), "bank"); }
                }
                """);
        projects.write(
                "bank/src/main/resources/application.conf",
                take(blocks(PEKKO_TUTORIAL, "hocon"), "endpoints").replace("127.0.0.1:2379", nowhere));
    }

    @AfterAll
    static void deleteLinks() throws IOException {
        projects.deleteLinks();
    }

    @Test
    void clientWithManyCallbacks_usesFewThreadsAndLetsThemBlock(ActdCluster cluster, Store store) throws Exception {
        var output =
                projects.runMain(jdk, "client", "-XX:ActiveProcessorCount=2", "-Dendpoints=" + cluster.endpoints());

        assertTrue(output.lines().anyMatch(line -> line.matches("peak threads: \\d\\d")), output);
        assertEquals(30, store.get("count").orElseThrow().asLong());
        assertTrue(output.contains("leader: second"), output);
    }

    /** The Scala program and the examples in {@link ConsumerIT} also run on the newest version. */
    static List<String> pluginProjects() {
        return TestSize.of(List.of("oldest-scala3"), List.of("oldest-scala3", "newest"));
    }

    @ParameterizedTest
    @MethodSource("pluginProjects")
    void supportedPekko_runsAllPlugins(String project, ActdCluster cluster) throws Exception {
        var output =
                projects.runMain(jdk, project, "-Dpekko.fail-mixed-versions=off", "-Dendpoints=" + cluster.endpoints());

        assertEquals(
                List.of(
                        "leases: true, false",
                        "discovered: 10.0.0.1",
                        "snapshot: tea",
                        "replayed: milk",
                        "events: [tea, milk, sugar]",
                        "last: 3",
                        "state: open"),
                results(output),
                output);
    }

    @Test
    void scalaProgram_runsQueriesAndProjections(ActdCluster cluster) throws Exception {
        var example = take(blocks(PEKKO_PAGES, "scala"), "ActdProjection");
        projects.compileScala(jdk, "scala", template("Scala", example));
        var output = projects.runMain(jdk, "scala", "-Dendpoints=" + cluster.endpoints());

        assertEquals(
                List.of(
                        "carts: cart|2",
                        "last: 2, -1",
                        "orders: order|1, order|2",
                        "states: open, paid",
                        "sold: 2",
                        "copied: paid",
                        "offset: :1:order|2",
                        "receipt: tea",
                        "parcel: tea, milk, tea",
                        "invoice: tea"),
                results(output),
                output);
    }

    private static List<String> results(String output) {
        return output.lines().filter(line -> line.matches("[a-z]+: .*")).toList();
    }

    @ParameterizedTest
    @CsvSource({
        "1.0.3, actd-pekko requires Apache Pekko 1.1 or newer",
        "2.0.0-M4, actd.journal requires Apache Pekko 1.x"
    })
    void unsupportedPekko_failsTheStartAndNamesTheRange(String version, String range, ActdCluster cluster)
            throws IOException {
        try (var node = start("any", "-Dpekko.version=" + version, "-Dendpoints=" + cluster.endpoints())) {
            awaitLine(node, range + ", but the class path has Pekko " + version);
            assertEquals(1, node.awaitExit());
        }
    }

    @Test
    void actdTest_asksForJava25AndLetsOtherTestsPass() {
        assertTrue(mavenOutput.contains("require Java 25 or newer, but this is Java 17"), mavenOutput);
        assertTrue(mavenOutput.contains("Tests run: 2, Failures: 0, Errors: 1, Skipped: 0"), mavenOutput);
    }

    @Test
    void pekkoTutorialWithoutStore_logsWhyItWaits() throws IOException {
        try (var node = start("bank")) {
            awaitLine(node, "cannot join cluster bank while the store is unreachable");
        }
    }

    private ExternalMember start(String project, String... options) throws IOException {
        return new ExternalMember(projects.mainCommand(jdk, project, options), Map.of(), logs.resolve("output"));
    }

    private static void awaitLine(ExternalMember node, String text) {
        Polling.await(text, Duration.ofMinutes(2), () -> {
            boolean alive = node.isAlive();
            var found = node.log().find(line -> line.contains(text));
            assertTrue(alive || found.isPresent(), () -> node.log().tail(30));
            return found;
        });
    }

    private static String actd(String module) {
        return dependency("io.actd", "actd-" + module, System.getProperty("actd.version"));
    }

    private static String pekko(String module, String version) {
        return dependency("org.apache.pekko", "pekko-" + module, version);
    }
}
