package io.actd.node.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static io.actd.node.architecture.Repository.ROOT;
import static io.actd.node.architecture.Repository.files;
import static io.actd.node.architecture.Repository.matches;
import static io.actd.node.architecture.Repository.read;
import static io.actd.node.architecture.Repository.sources;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.graph.GraphBuilder;
import com.google.common.graph.Graphs;
import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.RandomAccessFile;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The dependency rules of ARCHITECTURE.md and the conventions of CONTRIBUTING.md. */
class ArchitectureTest {
    /** The rules need only the names of the libraries' classes. A builder of protobuf repeats its message's types. */
    private static final JavaClasses SERVER = ArchConfiguration.withThreadLocalScope(configuration -> {
        configuration.setResolveMissingDependenciesFromClassPath(false);
        return new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                .withImportOption(location -> !location.contains("testkit") && !location.contains("-tests.jar"))
                .withImportOption(location -> !location.contains("io/actd/protocol/") || !location.contains("Builder"))
                .importPackages("io.actd");
    });

    private static final String RAFT = "io.actd.raft..";
    private static final String PERSISTENCE = "io.actd.persistence..";
    private static final String STATE_MACHINE = "io.actd.statemachine..";
    private static final String ACTORS = "io.actd.actors..";
    private static final String REQUESTS = "io.actd.requests..";
    private static final String EXTENSIONS = "io.actd.extensions";
    private static final String BBOLT = "io.actd.persistence.bbolt..";

    /** Maven rules out cycles between modules, so this also keeps the server's packages in their order. */
    @Test
    void packages_areNamedAfterTheirModule() {
        var exceptions = Map.of(
                "grpc-api",
                "grpc",
                "state-machine",
                "statemachine",
                "multi-jvm-tests",
                "multijvm",
                "tests",
                "extensions",
                "java",
                "client",
                "pekko-persistence",
                "pekko/persistence",
                "pekko-embedded",
                "pekko/embedded",
                "pekko-grpc",
                "pekko/grpc");
        for (var module : Repository.MODULES) {
            if (module.equals("testing/fuzzing")) continue; // its tests call package-private parsers
            var name = module.substring(module.indexOf('/') + 1);
            var prefix = "/java/io/actd/" + exceptions.getOrDefault(name, name) + "/";
            for (var file : files(ROOT.resolve(module).resolve("src"), ".java")) {
                assertTrue(file.toString().contains(prefix), file + " is not in " + prefix);
            }
        }
    }

    @Test
    void serverPackages_haveNoCycles() {
        SlicesRuleDefinition.slices()
                .matching("io.actd.(**)")
                .should()
                .beFreeOfCycles()
                // command.proto imports the features' messages, but shares its Java package with rpc.proto.
                .ignoreDependency(
                        JavaClass.Predicates.resideInAPackage("io.actd.protocol.api"),
                        JavaClass.Predicates.resideInAPackage("io.actd.protocol.extension"))
                .check(SERVER);
    }

    /** Covers the modules that are not on this class path, such as the CLI and the simulation. */
    @Test
    void importsOfAllModules_haveNoCycles() {
        var imports = GraphBuilder.directed().<String>build();
        var line = Pattern.compile("(?m)^(?:package|import|import static) (io\\.actd(?:\\.[a-z]\\w*)+)");
        var files = new ArrayList<>(sources("src/main", ".java"));
        files.addAll(files(ROOT.resolve("multi-jvm-tests/src"), ".java"));
        for (var file : files) {
            var packages = line.matcher(read(file))
                    .results()
                    .map(match -> match.group(1))
                    .distinct()
                    .toList();
            packages.stream().skip(1).forEach(imported -> imports.putEdge(packages.getFirst(), imported));
        }
        assertTrue(imports.nodes().contains("io.actd.simulation"));
        assertEquals(
                List.of(),
                imports.edges().stream()
                        .filter(edge ->
                                Graphs.reachableNodes(imports, edge.target()).contains(edge.source()))
                        .toList());
    }

    @Test
    void modulesOfTheCore_dependOnlyOnEarlierOnes() {
        var order = List.of(
                "protocol", "raft", "persistence", "statemachine", "actors", "requests", "grpc", "extensions", "node");
        for (int i = 1; i < order.size(); i++) {
            noClasses()
                    .that()
                    .resideInAnyPackage(order.stream()
                            .limit(i)
                            .map(name -> "io.actd." + name + "..")
                            .toArray(String[]::new))
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("io.actd." + order.get(i) + "..")
                    .check(SERVER);
        }
    }

    @Test
    void libraries_areUsedThroughTheirPublicPackages() {
        var internal = Pattern.compile("(?m)^import (?:static )?([\\w.]+\\.(?:impl|internal)\\.[\\w.$]+)");
        var imports = matches(internal, sources("src", ".java"));
        imports.removeIf(name -> name.startsWith("io.actd.client.internal.")); // not a library
        // ProjectionSpi needs these, because they are in the signatures through which Pekko's tooling reaches any
        // projection.
        var ofProjections = "org.apache.pekko.projection.internal.";
        assertEquals(Set.of(ofProjections + "ActorHandlerInit", ofProjections + "ManagementState"), imports);
    }

    @Test
    void testNames_areSituationAndExpectation() {
        var test = Pattern.compile("(?ms)^ *@(?:Parameterized|Repeated)?Test(?:Factory)?\\b.*?(?:void|>) (\\w+)\\(");
        var names = matches(test, sources("src/test", ".java"));
        assertTrue(names.removeIf(name -> name.matches("[a-z][A-Za-z0-9]*_[a-z][A-Za-z0-9]*")));
        assertEquals(Set.of(), names);
    }

    @Test
    void raft_dependsOnlyOnTheJdk() {
        noClasses()
                .that()
                .resideInAnyPackage(RAFT)
                .should()
                .dependOnClassesThat()
                .resideOutsideOfPackages(RAFT, "java..", "org.jspecify..")
                .check(SERVER);
    }

    @Test
    void bbolt_dependsOnlyOnTheJdk() {
        noClasses()
                .that()
                .resideInAPackage(BBOLT)
                .should()
                .dependOnClassesThat()
                .resideOutsideOfPackages(BBOLT, "java..", "org.jspecify..")
                .check(SERVER);
    }

    @Test
    void persistenceAndActors_doNotDependOnHttpOrGrpc() {
        noClasses()
                .that()
                .resideInAnyPackage(PERSISTENCE, STATE_MACHINE, ACTORS, REQUESTS)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.apache.pekko.http..", "org.apache.pekko.grpc..")
                .check(SERVER);
    }

    /** An adapter decodes and encodes. It reaches the member only through the request processor. */
    @Test
    void grpcApi_doesNotUseTheStoreOrTheStateMachine() {
        noClasses()
                .that()
                .resideInAPackage("io.actd.grpc..")
                .should()
                .dependOnClassesThat()
                .haveNameMatching(
                        ".*\\.(MvccStore|StateMachine|StateView|ReadApi|ProposalApi)|io\\.actd\\.(statemachine\\.range|persistence\\.backend)\\..*")
                .check(SERVER);
    }

    /** These methods are public only because the packages of the store call each other. */
    @Test
    void otherPackages_doNotChangeThePartsOfTheStore() {
        var methods =
                "KeyIndex\\.|Compactor\\.schedule|StoreSpace\\.count|IndexCheckpoint\\.(stepUpTo|on)|KeyHistory\\.deleted";
        noClasses()
                .that()
                .resideOutsideOfPackage("io.actd.persistence.mvcc..")
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "a part of the store changes",
                        access -> access.getTarget().getFullName().matches(".*\\.(" + methods + ").*")))
                .check(SERVER);
    }

    @Test
    void registry_reachesTheMemberOnlyThroughRequests() {
        noClasses()
                .that()
                .resideInAnyPackage(EXTENSIONS + ".registry.dns", EXTENSIONS + ".registry.health")
                .should()
                .dependOnClassesThat()
                .haveNameMatching("io.actd.*\\.(StateMachine|StateView|State|MvccStore|WatchHub|\\w+Api)")
                .check(SERVER);
    }

    /** The code that the simulation runs, which must be deterministic. */
    private static DescribedPredicate<JavaClass> simulated() {
        return JavaClass.Predicates.resideInAnyPackage(
                        RAFT,
                        PERSISTENCE,
                        STATE_MACHINE,
                        ACTORS,
                        REQUESTS,
                        EXTENSIONS + ".(managed|quota|requestid|timetravel|timeline)..",
                        EXTENSIONS + ".standby")
                .and(DescribedPredicate.not(
                        JavaClass.Predicates.resideInAnyPackage("io.actd.persistence.environment..", BBOLT)))
                .and(DescribedPredicate.not(JavaClass.Predicates.resideInAPackage("..tool")))
                .as("simulated code");
    }

    @Test
    void simulatedCode_doesNotReadTheSystemClock() {
        noClasses()
                .that(simulated())
                .should()
                .callMethod(System.class, "nanoTime")
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(Instant.class, "now")
                .orShould()
                .callMethod(Thread.class, "sleep", long.class)
                .check(SERVER);
    }

    @Test
    void simulatedCode_createsNoRandomGenerator() {
        noClasses()
                .that(simulated())
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(Random.class, ThreadLocalRandom.class, SplittableRandom.class)
                .orShould()
                .callMethod(Math.class, "random")
                .check(SERVER);
    }

    @Test
    void simulatedCode_opensNoFilesOrSockets() {
        noClasses()
                .that(simulated())
                .and()
                // The engine opens its own files: native code behind the Backend interface.
                .haveSimpleNameNotStartingWith("LevelDbBackend")
                .and()
                // It reads a password, which no simulated standby has.
                .doNotHaveSimpleName("StandbySettings")
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(
                        Files.class,
                        FileChannel.class,
                        FileInputStream.class,
                        FileOutputStream.class,
                        RandomAccessFile.class,
                        Socket.class,
                        ServerSocket.class,
                        SocketChannel.class)
                .check(SERVER);
    }

    @Test
    void simulatedCode_createsNoThreads() {
        noClasses()
                .that(simulated())
                .should()
                .callConstructor(Thread.class, Runnable.class)
                .orShould()
                .callConstructor(Thread.class, Runnable.class, String.class)
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.util.concurrent.Executors")
                .check(SERVER);
    }
}
