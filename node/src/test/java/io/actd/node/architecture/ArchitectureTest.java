package io.actd.node.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.graph.GraphBuilder;
import com.google.common.graph.Graphs;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** {@code raft ← persistence ← actors ← grpc-api ← node}, and the doors to the outside (ARCHITECTURE.md). */
class ArchitectureTest {
    private static final JavaClasses OURS = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(place -> !place.contains("testkit"))
            .importPackages("io.actd");

    private static final String[] RAFT = {"io.actd.raft..", "io.actd.raft.invariant.."};
    private static final String[] PERSISTENCE = {
        "io.actd.persistence.state..",
        "io.actd.persistence.backend..",
        "io.actd.persistence.snapshot..",
        "io.actd.persistence.identity..",
        "io.actd.persistence.mvcc..",
        "io.actd.persistence.wal..",
        "io.actd.persistence.environment.."
    };
    private static final String[] ACTORS = {
        "io.actd.actors.applier..",
        "io.actd.actors.corruption..",
        "io.actd.actors.api..",
        "io.actd.actors.bootstrap..",
        "io.actd.actors.lease..",
        "io.actd.actors.wal..",
        "io.actd.actors.member..",
        "io.actd.actors.peer..",
        "io.actd.actors.role..",
        "io.actd.actors.snapshot..",
        "io.actd.actors.supervision..",
        "io.actd.actors.watch.."
    };
    private static final String BBOLT = "io.actd.persistence.bbolt..";
    private static final String PROTOCOL = "io.actd.protocol..";
    private static final String API = "io.actd.grpc..";
    private static final String NODE = "io.actd.node..";

    private static void independent(String[] of, String... others) {
        noClasses()
                .that()
                .resideInAnyPackage(of)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(others)
                .check(OURS);
    }

    private static String[] with(String[] some, String... more) {
        var all = new ArrayList<>(List.of(some));
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }

    @Test
    void every_package_has_its_place() {
        classes()
                .should()
                .resideInAnyPackage(with(RAFT, with(PERSISTENCE, with(ACTORS, BBOLT, PROTOCOL, API, NODE))))
                .check(OURS);
    }

    @Test
    void nothing_points_up() {
        independent(RAFT, with(PERSISTENCE, with(ACTORS, API, NODE)));
        independent(PERSISTENCE, with(ACTORS, API, NODE));
        independent(ACTORS, API, NODE);
        independent(new String[] {API}, NODE);
    }

    @Test
    void no_packages_go_in_circles() {
        for (var part : List.of("io.actd.(*)..", "io.actd.(**)")) {
            SlicesRuleDefinition.slices()
                    .matching(part)
                    .should()
                    .beFreeOfCycles()
                    .check(OURS);
        }
    }

    /** Covers the modules that are not on this class path, such as the tools and the simulation. */
    @Test
    void no_imports_go_in_circles_in_any_module() throws IOException {
        var uses = GraphBuilder.directed().<String>build();
        var line = Pattern.compile("(?m)^(?:package|import|import static) (io\\.actd(?:\\.[a-z]\\w*)+)");
        for (var module : Objects.requireNonNull(new File("..").listFiles())) {
            var sources = module.toPath()
                    .resolve(module.getName().equals("multi-jvm-tests") ? "src/test/java" : "src/main/java");
            if (!Files.isDirectory(sources)) continue;
            try (var files = Files.walk(sources)) {
                for (var file : files.filter(Files::isRegularFile).toList()) {
                    var names = line.matcher(Files.readString(file))
                            .results()
                            .map(found -> found.group(1))
                            .distinct()
                            .toList();
                    names.stream().skip(1).forEach(used -> uses.putEdge(names.getFirst(), used));
                }
            }
        }
        assertTrue(uses.nodes().contains("io.actd.simulation"));
        assertEquals(
                List.of(),
                uses.edges().stream()
                        .filter(use -> Graphs.reachableNodes(uses, use.target()).contains(use.source()))
                        .toList());
    }

    /** Covers main and test code of all modules. */
    @Test
    void libraries_areUsedThroughTheirPublicPackages() throws IOException {
        var foreign = Pattern.compile(
                "(?m)^(?:package (?!io\\.actd\\b)|import (?:static )?(?=[\\w.]+\\.(?:impl|internal)\\.))([\\w.$]+)");
        var found = new TreeSet<String>();
        for (var module : Objects.requireNonNull(new File("..").listFiles(file -> new File(file, "src").exists()))) {
            try (var files = Files.walk(module.toPath().resolve("src"))) {
                for (var file :
                        files.filter(path -> path.toString().endsWith(".java")).toList()) {
                    foreign.matcher(Files.readString(file))
                            .results()
                            .forEach(name -> found.add(name.group(1) + " in " + file.getFileName()));
                }
            }
        }
        assertEquals(List.of(), List.copyOf(found));
    }

    @Test
    void raft_needs_nothing_but_the_jdk() {
        noClasses()
                .that()
                .resideInAnyPackage(RAFT)
                .should()
                .dependOnClassesThat()
                .resideOutsideOfPackages("io.actd.raft..", "io.actd.raft.invariant..", "java..", "org.jspecify..")
                .check(OURS);
    }

    @Test
    void bbolt_needs_nothing_but_the_jdk() {
        noClasses()
                .that()
                .resideInAPackage(BBOLT)
                .should()
                .dependOnClassesThat()
                .resideOutsideOfPackages(BBOLT, "java..", "org.jspecify..")
                .check(OURS);
    }

    @Test
    void protocol_stands_below_all_but_raft() {
        independent(new String[] {PROTOCOL}, with(RAFT, with(PERSISTENCE, with(ACTORS, API, NODE))));
    }

    @Test
    void storage_knows_no_client_port() {
        independent(with(PERSISTENCE, ACTORS), "org.apache.pekko.http..", "org.apache.pekko.grpc..");
    }

    /** Everything that must run the same way in a simulation. */
    private static DescribedPredicate<JavaClass> simulated() {
        return JavaClass.Predicates.resideInAnyPackage(with(RAFT, with(PERSISTENCE, ACTORS)))
                .and(DescribedPredicate.not(JavaClass.Predicates.resideInAPackage("io.actd.persistence.environment..")))
                .as("code below the doors");
    }

    @Test
    void time_comes_through_the_clock() {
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
                .check(OURS);
    }

    @Test
    void randomness_is_handed_in() {
        noClasses()
                .that(simulated())
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(Random.class, ThreadLocalRandom.class, SplittableRandom.class)
                .orShould()
                .callMethod(Math.class, "random")
                .check(OURS);
    }

    @Test
    void files_and_sockets_are_opened_by_the_doors() {
        noClasses()
                .that(simulated())
                .and()
                // The engine opens its own files: native code behind the Backend interface.
                .haveSimpleNameNotStartingWith("LevelDbBackend")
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
                .check(OURS);
    }

    @Test
    void threads_are_dispatchers() {
        noClasses()
                .that(simulated())
                .should()
                .callConstructor(Thread.class, Runnable.class)
                .orShould()
                .callConstructor(Thread.class, Runnable.class, String.class)
                .orShould()
                .dependOnClassesThat()
                .haveFullyQualifiedName("java.util.concurrent.Executors")
                .check(OURS);
    }
}
