package io.actd.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Builds and runs the examples of the README and the Java and Pekko guides in new Maven projects, with the dependencies
 * that these pages name. The code around the examples is in {@code src/test/resources/consumer}.
 */
@ActdTest
@Tag("slow")
class ConsumerIT {
    /** The code blocks of these pages are concatenated in this order. */
    static final List<String> PEKKO_PAGES = List.of(
            "docs/reference/pekko.md",
            "docs/reference/pekko-cluster.md",
            "docs/reference/pekko-persistence.md",
            "docs/reference/pekko-queries.md",
            "docs/reference/pekko-projections.md",
            "docs/reference/pekko-known-issues.md");

    private static final List<String> JAVA_PAGES = List.of("README.md", "docs/reference/java-client.md");
    private static final List<String> EMBEDDING_GUIDE = List.of("docs/how-to/embed-the-store-in-pekko.md");

    /** With the name that macOS has for this architecture, a member uses RocksDB. */
    private static final String OTHER_ARCHITECTURE =
            System.getProperty("os.arch").replace("amd64", "x86_64");

    /** Otherwise the example is only compiled. {@code ProcessesIT} injects the same faults into three processes. */
    private static final boolean RUNS_PROCESSES = TestSize.of(false, true);

    /** Otherwise they are only resolved. The project {@code application} also uses RocksDB and tracing. */
    private static final boolean RUNS_REMEDIES = TestSize.of(false, true);

    private static final String MAIN = "/src/main/java/Main.java";
    private static final String LOGGER = dependency("org.slf4j", "slf4j-simple", "2.0.17");

    private static MavenProjects projects;
    private static String mavenOutput;

    @BeforeAll
    static void build(@TempDir Path dir) throws Exception {
        projects = new MavenProjects(dir);
        var examples = blocks(JAVA_PAGES, "java");
        var xml = blocks(JAVA_PAGES, "xml");

        var node = take(xml, "actd-node");
        projects.create("embedded", node);
        var embedded = take(examples, "Actd.start").replace("Map.of(", "flags(");
        var printsFailure = template(
                "Embedded",
                "try {" + embedded
                        + "} catch (io.actd.node.server.StartupException e) { System.out.println(e.getMessage()); }");

        var newerPekko = dependency("org.apache.pekko", "pekko-cluster-typed_2.13", "1.7.1");
        projects.create("mixed", node + newerPekko);
        projects.write("mixed" + MAIN, printsFailure);

        // Without the BOM, this library would give the application mixed versions.
        projects.create("library", newerPekko);
        projects.write("library/src/main/java/Library.java", "class Library {}");
        createApplication(dependency("example", "library", "1") + node, take(xml, "pekko-bom"), embedded);

        var junit5 = take(xml, "actd-junit5");
        take(xml, "maven-surefire-plugin"); // every project has it
        projects.create("junit5", junit5);
        var faults = take(blocks(List.of("docs/how-to/test-with-faults.md"), "java"), "@ActdTest");
        projects.write("junit5/src/test/java/FaultsTest.java", faults);
        projects.setProperty("junit5", "skipTests", String.valueOf(!RUNS_PROCESSES));

        // On this platform, the members need a library of RocksDB that actd-junit5 lacks.
        var rocksDb = dependency("org.rocksdb", "rocksdbjni", System.getProperty("rocksdb.version"));
        projects.create("orders", junit5 + newerPekko + rocksDb);
        projects.addTestOption("orders", "-Dos.arch=" + OTHER_ARCHITECTURE);
        projects.write("orders/src/test/java/OrdersTest.java", template("Junit5", take(examples, "@ActdTest")));
        projects.write("orders/src/test/java/PekkoTest.java", """
                @io.actd.junit5.ActdTest
                class PekkoTest {
                    @org.junit.jupiter.api.Test
                    void startsBesideAMember() {
                        var system = org.apache.pekko.actor.ActorSystem.create();
                        org.junit.jupiter.api.Assertions.assertEquals("1.7.1", system.settings().ConfigVersion());
                        system.terminate();
                    }
                }
                """);

        createOwnStores(dir, take(xml, "netty-bom"));

        projects.create("client", take(xml, "actd-client"));
        var needsCertificates = "if (false) {" + take(examples, "Tls.trusting") + "}";
        var calls = examples.stream().map(example -> "{" + example + "}\n").collect(Collectors.joining());
        projects.write(
                "client" + MAIN,
                template("Client", calls.replace("\"http://127.0.0.1:2379\"", "ENDPOINTS") + needsCertificates));
        assertEquals(List.of(), xml, "dependencies that no project uses");

        projects.create(
                "pekko",
                dependency("org.apache.pekko", "pekko-cluster-sharding-typed_2.13", "1.7.0")
                        + dependency("org.apache.pekko", "pekko-persistence-typed_2.13", "1.7.0")
                        + String.join("", blocks(PEKKO_PAGES, "xml")));
        projects.write("pekko" + MAIN, template("Pekko", String.join("", blocks(PEKKO_PAGES, "java"))));
        projects.write("pekko/src/main/resources/application.conf", String.join("", blocks(PEKKO_PAGES, "hocon")));

        createGrpcClient();

        mavenOutput = projects.build();
    }

    private static void createGrpcClient() throws IOException {
        var page = List.of("docs/reference/pekko-grpc.md");
        projects.create("grpc", take(blocks(page, "xml"), "actd-pekko-grpc"));
        projects.write("grpc" + MAIN, template("Grpc", take(blocks(page, "java"), "KVClient")));
        projects.write(
                "grpc/src/main/resources/application.conf",
                take(blocks(page, "hocon"), "members")
                        .replaceAll("10\\.0\\.0\\.\\d", "127.0.0.1")
                        .replace("2379", "${port}"));
    }

    private static void createOwnStores(Path dir, String nettyBom) throws Exception {
        var xml = blocks(EMBEDDING_GUIDE, "xml");
        var embedded = take(xml, "actd-pekko-embedded");
        createOwnStore(dir, "own-store", embedded, "printRefusalOn(\"" + OTHER_ARCHITECTURE + "\");");

        var application = dependency("org.apache.pekko", "pekko-cluster-sharding-typed_2.13", "1.7.0")
                + dependency("org.apache.pekko", "pekko-persistence-typed_2.13", "1.7.0")
                + dependency("org.apache.pekko", "pekko-serialization-jackson_2.13", "1.7.0");
        projects.create("without-store", application);
        projects.create("with-store", application + embedded);

        // Maven takes some modules of Netty from this library, and the others from actd.
        var besideAws = embedded + LOGGER + dependency("software.amazon.awssdk", "s3", "2.59.7");
        createOwnStore(dir, "old-netty", besideAws, "printRefusal();");
        createOwnStore(dir, "remedies", besideAws + take(xml, "rocksdbjni"), "");
        projects.addToPom("remedies", nettyBom);
    }

    private static void createOwnStore(Path dir, String name, String dependencies, String prelude) throws Exception {
        projects.create(name, dependencies);
        projects.write(name + MAIN, template("OwnStore", prelude));
        projects.write(
                name + "/src/main/resources/application.conf",
                take(blocks(EMBEDDING_GUIDE, "hocon"), "initial-members")
                        .replaceAll("/etc/shop|/var/lib/shop/actd", "."));
        projects.write(name + "/peer.secret", UUID.randomUUID().toString());
        new TestCa(dir.resolve(name), "ca.crt").issue("node", "node", "127.0.0.1");
    }

    /** Of two versions at the same depth, Maven takes that of the first dependency, which is actd. */
    private static void createApplication(String actd, String bom, String example) throws IOException {
        // Only the client of Pekko gRPC and gRPC-Web use these.
        var exclusions = """
            <exclusions>
              <exclusion><groupId>*</groupId><artifactId>pekko-discovery_2.13</artifactId></exclusion>
              <exclusion><groupId>*</groupId><artifactId>pekko-http-cors_2.13</artifactId></exclusion>
            </exclusions></dependency>
            """;
        var modules = dependency("org.apache.pekko", "pekko-serialization-jackson_2.13", "1.7.0")
                + dependency("org.apache.pekko", "pekko-http_2.13", "1.3.0")
                + dependency("org.apache.pekko", "pekko-http-jackson_2.13", "1.3.0")
                + dependency("org.apache.pekko", "pekko-http-spray-json_2.13", "1.3.0")
                + dependency("org.apache.pekko", "pekko-management_2.13", "1.1.1")
                + dependency("org.apache.pekko", "pekko-management-cluster-http_2.13", "1.1.1")
                + dependency("org.apache.pekko", "pekko-grpc-runtime_2.13", "1.1.1")
                        .replace("</dependency>", exclusions);
        projects.create("application", actd + modules + LOGGER);
        projects.addToPom("application", bom);
        var withAllFeatures = example.replace("flags(", "flagsWithOptionalFeatures(");
        projects.write(
                "application" + MAIN,
                template("Embedded", withAllFeatures + "Modules.use(flags(\"data-dir\", \"target/plain\"));"));
        projects.write("application/src/main/java/Modules.java", template("Modules", ""));
        projects.write("application/src/main/resources/application.conf", "pekko.actor.provider = ${not.resolvable}");
    }

    @AfterAll
    static void deleteLinks() throws IOException {
        projects.deleteLinks();
    }

    @Test
    void actdNodeDependency_resolvesServerJarsWithoutLogback() throws IOException {
        var resolved = projects.jars("embedded");
        var server = MavenProjects.list(MavenProjects.ROOT.resolve("node/target/actd/lib")).stream()
                .map(jar -> jar.getFileName().toString())
                .toList();
        assertEquals(
                List.of(),
                resolved.stream().filter(jar -> !server.contains(jar)).toList());
        assertFalse(resolved.stream().anyMatch(jar -> jar.startsWith("logback")));
        assertTrue(server.stream().anyMatch(jar -> jar.startsWith("logback-classic")));
    }

    @Test
    void embeddedBesideTheUsualPekkoModules_allWorkAndItUsesTheLoggerButNotThePekkoConfig() throws Exception {
        var ports = Ports.free(3);
        // The verifier loads classes that the code only mentions, such as those of Logback.
        var output = projects.runMain(
                "application", "-Dport=" + ports[0], "-Dmanagement.port=" + ports[1], "-Dtracing.port=" + ports[2]);
        assertTrue(output.contains("serving at [https://127.0.0.1:"), output);
        assertTrue(output.contains("ready to serve client requests"), output);
        for (var line : List.of("jackson: {\"item\":\"tea\"}", "management: 200", "grpc: revision 2")) {
            assertTrue(output.contains(line), output);
        }
    }

    @Test
    void embeddedBesideAnotherPekkoVersion_failsWithTheRemedyAndExits() throws Exception {
        var output = projects.runMain("mixed", "-Dport=" + Ports.free());
        assertTrue(output.contains("<artifactId>pekko-bom_2.13</artifactId><version>1.7.1</version>"), output);
    }

    @Test
    void clientExamples_writeWhatTheySay(ActdCluster cluster, Store store) throws Exception {
        var output = projects.runMain("client", "-Dendpoints=" + cluster.endpoints());
        assertTrue(output.contains("greeting = hello"), output);
        assertEquals("hello", store.get("greeting").orElseThrow().asString());
        assertEquals("50", store.get("config/limit").orElseThrow().asString());
        assertEquals("sold", store.get("log/918").orElseThrow().asString());
    }

    @Test
    void junit5ExampleWithRocksDbBesideAnotherPekkoVersion_passes() {
        assertTrue(mavenOutput.contains("Tests run: 2, Failures: 0, Errors: 0, Skipped: 0"), mavenOutput);
    }

    @Test
    void processesOfTheGuide_needOneDependency() {
        assertTrue(projects.hasBuilt("junit5", "test-classes/FaultsTest.class"), mavenOutput);
        assertEquals(
                RUNS_PROCESSES,
                mavenOutput.lines().anyMatch(line -> line.matches(".*Tests run: .*Skipped: 0.*FaultsTest.*")),
                mavenOutput);
    }

    /** The default of Maven 3.8 runs no test of JUnit 5, and reports success. */
    @Test
    void pageWithAJUnitTest_namesTheVersionOfSurefire() throws IOException {
        try (var files = Files.walk(MavenProjects.ROOT.resolve("docs"))) {
            for (var file :
                    files.filter(path -> path.toString().endsWith(".md")).toList()) {
                var page = Files.readString(file);
                assertTrue(
                        !page.contains("@Test") || page.contains("maven-surefire-plugin</artifactId><version>3."),
                        file::toString);
            }
        }
    }

    @Test
    void junit5Dependency_downloadsAtMost112Megabytes() throws IOException {
        long bytes = projects.jarBytes("junit5");
        assertTrue(bytes <= 112_000_000, bytes + " bytes in " + projects.jars("junit5"));
    }

    @Test
    void pekkoExamples_joinAClusterAndKeepState(ActdCluster cluster) throws Exception {
        var output = projects.runMain("pekko", "-Dendpoints=" + cluster.endpoints());
        assertTrue(output.contains("order/1 is open"), output);
    }

    @Test
    void grpcExample_seesItsWrite(ActdCluster cluster) throws Exception {
        var output = projects.runMain(
                "grpc", "-Dport=" + URI.create(cluster.endpoints()).getPort());
        assertTrue(output.contains("changed: hello"), output);
    }

    /** This project has no provider for SLF4J. */
    @Test
    @EnabledOnOs(value = OS.LINUX, architectures = "amd64")
    void embeddedStoreOfTheGuide_needsOneDependencyAndNamesTheSecondForOtherPlatforms() throws Exception {
        var ports = Ports.free(3);
        var output = projects.runMain("own-store", ownStoreOptions(ports));
        assertHasRemedy(output, EMBEDDING_GUIDE, "rocksdbjni");
        assertTrue(output.contains("shop-0 serves [https://127.0.0.1:" + ports[1] + "]"), output);
    }

    @Test
    void embeddedStoreDependency_addsAtMost68Megabytes() throws IOException {
        long bytes = projects.jarBytes("with-store") - projects.jarBytes("without-store");
        assertTrue(bytes <= 68_000_000, bytes + " bytes in " + projects.jars("with-store"));
    }

    @Test
    void embeddedBesideNetty41_failsWithTheRemedyAndExits() throws Exception {
        var output = projects.runFailingMain("old-netty", ownStoreOptions(Ports.free(3)));
        assertTrue(output.contains("Actd.start: the member needs Netty 4.2"), output);
        assertTrue(output.contains("the member has failed: the member needs Netty 4.2"), output);
        assertHasRemedy(output, JAVA_PAGES, "netty-bom");
        var gradle = take(blocks(JAVA_PAGES, "groovy"), "netty-bom").replaceAll("dependencies \\{ | }\\n", "");
        assertTrue(output.contains(gradle), output);
        assertTrue(output.contains(take(blocks(JAVA_PAGES, "scala"), "netty-all")), output);
    }

    @Test
    void embeddedStoreWithAllRemedies_getsTheLibrariesThatItNeeds(@TempDir Path data) throws Exception {
        var jars = String.join(" ", projects.jars("remedies"));
        for (var library : List.of("rocksdbjni-", "grpc-netty-1.", "netty-codec-http2-4.2.")) {
            assertTrue(jars.contains(library), jars);
        }
        assertFalse(Pattern.compile("netty-\\S*-4\\.1\\.").matcher(jars).find(), jars);
        if (RUNS_REMEDIES) assertServesWithRocksDbAndTracing(data);
    }

    private static void assertServesWithRocksDbAndTracing(Path data) throws Exception {
        var ports = Ports.free(4);
        var options = ownStoreOptions(
                ports,
                "-Dactd.embedded.data-dir=" + data,
                "-Dactd.embedded.flags.enable-distributed-tracing=true",
                "-Dactd.embedded.flags.distributed-tracing-address=127.0.0.1:" + ports[3],
                "-Dos.arch=" + OTHER_ARCHITECTURE);
        var output = projects.runMain("remedies", options);
        assertTrue(output.contains("shop-0 serves [https://127.0.0.1:" + ports[1] + "]"), output);
    }

    /** @param ports those of Artery, the clients and the peers */
    private static String[] ownStoreOptions(int[] ports, String... further) {
        var options = new ArrayList<>(List.of(further));
        options.add("-Dport=" + ports[0]);
        options.add("-Dactd.embedded.client-port-offset=" + (ports[1] - ports[0]));
        options.add("-Dactd.embedded.peer-port-offset=" + (ports[2] - ports[0]));
        return options.toArray(String[]::new);
    }

    /** Asserts that the output has the {@code <dependency>} element with which the pages declare an artifact. */
    private static void assertHasRemedy(String output, List<String> pages, String artifact) throws IOException {
        var element = take(blocks(pages, "xml"), artifact).replaceAll("\\s|</?dependenc(yManagement|ies)>", "");
        assertTrue(output.contains(element), output);
    }

    /** The contents of the fenced code blocks in that language. */
    static List<String> blocks(List<String> pages, String language) throws IOException {
        var fenced = Pattern.compile("(?ms)^```" + language + "\n(.*?)^```");
        var blocks = new ArrayList<String>();
        for (var page : pages) {
            fenced.matcher(Files.readString(MavenProjects.ROOT.resolve(page)))
                    .results()
                    .forEach(block -> blocks.add(block.group(1)));
        }
        return blocks;
    }

    /** Removes and returns the only block that contains the text. */
    static String take(List<String> blocks, String text) {
        var found = blocks.stream().filter(block -> block.contains(text)).toList();
        assertEquals(1, found.size(), "blocks with " + text);
        blocks.remove(found.getFirst());
        return found.getFirst();
    }

    static String template(String name, String example) throws IOException {
        return Files.readString(Path.of("src/test/resources/consumer", name + ".template"))
                .replace("// EXAMPLE", example);
    }

    static String dependency(String group, String artifact, String version) {
        return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>"
                .formatted(group, artifact, version);
    }
}
