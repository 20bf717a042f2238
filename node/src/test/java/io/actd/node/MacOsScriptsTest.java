package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The scripts under {@code testing/imitate-macos}, in a checkout with a space in its path. Its JVM prints its command
 * line, and its Maven creates empty jars.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "the imitation of macOS needs Linux")
@Tag("slow")
class MacOsScriptsTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String PRELUDE = """
            export HOME="$PWD" HOMEBREW_PREFIX="$PWD/brew" MACOS_JAVA_HOME="$PWD/jdk" PATH="$PWD/programs:$PATH"
            await() { until "$@" >/dev/null 2>&1; do sleep 0.05; done; }
            """;

    private Path checkout;

    @BeforeEach
    void createCheckout(@TempDir Path dir) throws Exception {
        checkout = Files.createDirectory(dir.toRealPath().resolve("my checkout"));
        run(List.of("sh", "-ec", """
                tar -C "$0" -cf - bin node/src/main/scripts cli/src/main/scripts testing/bench/get-etcd pom.xml | tar -xf -
                . node/src/main/scripts/build.sh
                for module in $modules; do mkdir -p $module/src/main; : >$module/pom.xml; done
                """, ROOT.toString()));
        jdk("jdk", 25);
        program("programs/mvn", """
                case $* in *--version) echo Apache Maven 99.0.0 && exit ;; esac
                echo build >>builds
                mkdir -p raft/target && : >raft/target/written-by-$$
                while [ -e hold ]; do sleep 0.05; done
                home=.; . node/src/main/scripts/build.sh
                for dist in node/target/actd cli/target/tools; do
                    mkdir -p $dist/lib $dist/native && : >$dist/lib/a.jar && print_sources >$dist/sources
                done
                # Otherwise the tools would start a training run that outlives the test.
                (. node/src/main/scripts/find-jdk.sh && aot_inputs cli/target/tools >cli/target/tools/aot-inputs)
                echo BUILD SUCCESS
                """);
    }

    @Test
    void firstStart_buildsTrainsAndSizesTheHeapWithoutLinuxOptions() throws Exception {
        var output = onMacOs("sh bin/actd");
        assertTrue(output.contains("io.actd.node.aot.TrainingRun"), output);
        assertTrue(output.contains(" -Xmx3072m "), output);
        assertFalse(output.contains("TrimNativeHeap"), output);
    }

    @ParameterizedTest
    @CsvSource({"200, 100", "320, 128", "384, 128", "448, 192", "600, 300"})
    void littleMemory_heapLeavesRoomForTheRestOfTheJvm(long memoryMib, int heapMib) throws Exception {
        program("programs/sysctl", "echo " + (memoryMib << 20));
        var output = onMacOs("sh bin/actd");
        assertTrue(output.contains(" -Xmx" + heapMib + "m "), output);
    }

    @ParameterizedTest
    @ValueSource(strings = {"actd", "actdctl", "actdutl"})
    void startedThroughChainOfLinks_findsItsJars(String name) throws Exception {
        var output = onMacOs("""
                mkdir -p a/b c && ln -s ../../bin/%s a/b/first && ln -s a/b linked && ln -s "$PWD/linked/first" c/second
                cd c && sh second --help
                """.formatted(name));
        assertTrue(output.contains(" -cp " + checkout), output);
    }

    @ParameterizedTest
    @ValueSource(strings = {"brew/opt/openjdk@26/libexec/openjdk.jdk/Contents/Home", ".sdkman/candidates/java/26-tem"})
    void packageManagerHasNewerJdkThanJavaHomeTool_itIsSelected(String directory) throws Exception {
        jdk(directory, 26);
        assertEquals(checkout.resolve(directory).toString(), selectedJdk());
    }

    @Test
    void onlyVersionManagerHasRecentJdk_itIsAsked() throws Exception {
        jdk("jdk", 24);
        jdk("managed", 25);
        program("programs/java", "echo \"    java.home = $HOME/managed\" >&2");
        assertEquals(checkout.resolve("managed").toString(), selectedJdk());
    }

    @Test
    void concurrentFirstRuns_buildOnce() throws Exception {
        assertEquals("build", onMacOs("""
                : >hold
                sh bin/actdctl >first 2>&1 &
                await test -e builds
                sh bin/actdutl >second 2>&1 &
                await grep waiting second
                rm hold && wait
                grep -q Actdctl first && grep -q Actdutl second && cat builds
                """));
    }

    @Test
    void buildKilled_waitingRunDiscardsItsOutputAndBuilds() throws Exception {
        onMacOs("""
                : >hold
                perl -e 'setpgrp; exec @ARGV' sh bin/actdctl &
                group=$!
                await sh -c 'ls raft/target/*'
                truncated=$(ls raft/target/*)
                sh bin/actdutl >second 2>&1 &
                await grep waiting second
                kill -s KILL -- -$group
                rm hold && wait
                grep -q Actdutl second
                test ! -e "$truncated"
                """);
    }

    @Test
    void noMavenAtAll_earlierBuildRuns() throws Exception {
        onMacOs("mvn && : >raft/src/main/changed");
        program("programs/mvn", "exit 127");
        program("mvnw", "exit 1");
        var output = onMacOs("sh bin/actdctl");
        assertTrue(output.contains("the Maven wrapper has failed") && output.contains("Actdctl"), output);
    }

    @Test
    void cluster_prefixesLogLinesAndStops() throws Exception {
        program("bin/actd", "[ $1 = --version ] || { echo started; exec sleep 600; }");
        assertEquals("m1 is down\nm2 is down\nm3 is down", onMacOs("""
                sh bin/actd-cluster >log 2>&1 &
                for name in m1 m2 m3; do await grep "^$name | started" log; await test -s cluster.etcd/$name.pid; done
                sh bin/actd-cluster restart m2
                kill $! && wait
                sh bin/actd-cluster status
                """));
    }

    @Test
    void getEtcd_buildsAndLinksIt() throws Exception {
        program("programs/go", "for word; do [ \"$last\" != -o ] || cp \"$0\" \"$word\"; last=$word; done");
        onMacOs("etcd=$(sh testing/bench/get-etcd); test -x \"$etcd\"");
    }

    @Test
    void stagedRelease_warmsAndRunsWithSharedJars() throws Exception {
        var output = onMacOs("""
                sh '%1$s/deploy/copy-documentation.sh' .
                cp '%1$s'/deploy/*.sh '%1$s/deploy/actd-warm' deploy
                mvn
                mkdir deploy/target && echo pkg:npm/preact >deploy/target/bom.json && : >cli/target/tools/lib/b.jar
                sh deploy/stage.sh
                mv deploy/target/stage release
                sh release/bin/actd-warm
                test ! -e release/lib/tools/lib/a.jar
                grep a.jar release/lib/tools/aot-inputs
                sh release/bin/actd
                sh release/bin/actdctl
                """.formatted(ROOT));
        assertTrue(output.contains("/release/lib/actd/lib/a.jar io.actd.node.Main"), output);
        assertTrue(output.contains("/release/lib/tools/lib/../../actd/lib/a.jar io.actd.cli"), output);
    }

    @ParameterizedTest
    @ValueSource(strings = {"flock pom.xml ls", "readlink -f .", "sed -i s/a/b/ pom.xml", "cp --parents pom.xml bin"})
    void gnuOnlyCommand_failsEvenIfItsStatusIsIgnored(String command) {
        assertThrows(AssertionError.class, () -> onMacOs(command + " || true"));
    }

    private String selectedJdk() throws Exception {
        return onMacOs(". node/src/main/scripts/find-jdk.sh; echo \"$jdk\"");
    }

    private void jdk(String directory, int version) throws IOException {
        program(directory + "/bin/java", "echo \"$*\"");
        program(directory + "/bin/javac", "");
        Files.writeString(checkout.resolve(directory).resolve("release"), "JAVA_VERSION=\"" + version + ".0.1\"\n");
    }

    private void program(String path, String script) throws IOException {
        var file = checkout.resolve(path);
        Files.createDirectories(file.getParent());
        assertTrue(Files.writeString(file, "#!/bin/sh\n" + script).toFile().setExecutable(true));
    }

    private String onMacOs(String script) throws Exception {
        var output = run(List.of(ROOT.resolve("testing/imitate-macos").toString(), "sh", "-euc", PRELUDE + script));
        assertFalse(output.contains("not found"), output);
        return output;
    }

    private String run(List<String> command) throws Exception {
        var log = checkout.resolveSibling("output");
        var builder = new ProcessBuilder(command).directory(checkout.toFile());
        builder.environment().keySet().retainAll(List.of("PATH"));
        var process =
                builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        try {
            boolean exited = process.waitFor(1, TimeUnit.MINUTES);
            var output = Files.readString(log).strip();
            assertTrue(exited && process.exitValue() == 0, output);
            return output;
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
