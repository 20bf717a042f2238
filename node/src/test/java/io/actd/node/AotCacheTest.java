package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When the launchers create AOT caches and use them, and which options {@code bin/actd} gives the JVM. */
class AotCacheTest {
    @TempDir
    Path dist;

    private Path jar;

    @BeforeEach
    void createCache() throws Exception {
        jar = Files.createDirectory(dist.resolve("lib")).resolve("a.jar");
        write("old");
        assertEquals("no", fits());
        shell("aot_inputs \"$0\" >\"$0/aot-inputs\"");
        assertEquals("yes", fits());
    }

    @Test
    void jarSizeChanges_invalidatesCache() throws Exception {
        write("older");
        assertEquals("no", fits());
    }

    @Test
    void newerJar_invalidatesCache() throws Exception {
        Files.setLastModifiedTime(jar, FileTime.from(Instant.now().plusSeconds(60)));
        assertEquals("no", fits());
    }

    @Test
    void jarRenamed_invalidatesCache() throws Exception {
        Files.move(jar, dist.resolve("lib/b.jar"));
        assertEquals("no", fits());
    }

    @Test
    void trainingRun_ignoresEtcdVariables() throws Exception {
        fakeJava("echo \"wal=${ETCD_WAL_DIR-none}\"");
        assertEquals(
                "wal=none", shell("ACTD_JAVA_HOME=\"$0/jdk\" ETCD_WAL_DIR=/wal sh src/main/scripts/train.sh \"$0\""));
    }

    @Test
    void trainingFails_memberStartsAndTrainingIsNotRepeated() throws Exception {
        createCheckout(1);
        assertEquals("train run run", launches("actd; actd"));
    }

    @Test
    void trainingInterrupted_isRepeated() throws Exception {
        createCheckout(130);
        assertEquals("train run train run", launches("actd; actd"));
    }

    @Test
    void shortenedTraining_isRepeatedUnlessRebuildsAreOff() throws Exception {
        createCheckout(0);
        assertEquals(
                "train run run run train run",
                launches("(export ACTD_TRAINING_SECONDS=0; actd; actd); (export ACTD_NO_REBUILD=1; actd); actd"));
    }

    @Test
    void maximumHeapOption_changesNoOtherOption() throws Exception {
        createCheckout(0);
        launches("actd >plain; export ACTD_JAVA_OPTS=-Xmx4g; actd >sized");
        assertEquals(
                Files.readString(dist.resolve("plain")).replace(" -cp ", " -Xmx4g -cp "),
                Files.readString(dist.resolve("sized")));
    }

    @Test
    void maximumHeapOption_doesNotPreventTraining() throws Exception {
        createCheckout(0);
        assertEquals("run train run", launches("ACTD_JAVA_OPTS='-Xmx4g -XX:+UseZGC' actd; ACTD_JAVA_OPTS=-Xmx4g actd"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xmx128m", "-Xmx131072K", "-Xmx1g -Xmx134217728", "-XX:MaxHeapSize=128M"})
    void smallMaximumHeap_limitsTheInitialHeap(String options) throws Exception {
        createCheckout(0);
        launches("export ACTD_NO_REBUILD=1 ACTD_JAVA_OPTS='" + options + "'; actd >options");
        assertTrue(Files.readString(dist.resolve("options")).contains(" -Xms128m "));
    }

    @Test
    @Timeout(60)
    void toolCommands_trainOnceInTheBackgroundAndThenUseTheCache() throws Exception {
        createCheckout(0);
        fakeJava("""
                case $* in
                *'member list') until [ -e member ] && [ -e resume ]; do sleep 0.05; done; echo "1, started, $(cat member), " ;;
                *' --name '*) echo "$*" | sed 's/.* --name //; s/ .*//' >name; echo train >>launches; mv name member ;;
                *AOTCacheOutput=*) for option; do case $option in *Output=*) echo cache >"${option#*=}" ;; esac; done ;;
                *AOTCache=*version) echo cached >>launches ;;
                *version) echo plain >>launches ;;
                esac""");
        shell("""
        tar -C .. -cf - cli/src/main/scripts | tar -C "$0" -xf - && cd "$0"
        mkdir -p cli/target/tools && cp -r node/target/actd/lib cli/target/tools
        """);
        assertEquals("plain plain plain train cached cached", launches("""
                ACTD_NO_REBUILD=1 actdctl version
                [ ! -e cli/target/tools/training.lock ] || exit 1
                output=$(actdctl version & actdutl version & wait)
                until [ -e member ]; do sleep 0.05; done
                sort -o launches launches && : >resume
                (. node/src/main/scripts/lock.sh && lock cli/target/tools/training.lock waiting 2>/dev/null)
                actdctl version && actdutl version
                """));
    }

    @Test
    @Timeout(60)
    void releaseWithoutCache_trainsOnceBesideItsMember() throws Exception {
        createRelease("""
                case $* in
                *TrainingRun*) echo "train$NOTIFY_SOCKET" >>launches ;;
                *) echo run >>launches; : >started; until [ -e lib/actd/aot-inputs ]; do /bin/sleep 0.05; done ;;
                esac""");
        assertEquals("run train run", launches("export NOTIFY_SOCKET=/systemd; actd; actd"));
    }

    @Test
    @Timeout(60)
    void memberOfAReleaseEndsSoon_nothingIsTrained() throws Exception {
        createRelease("echo run >>launches");
        assertEquals(
                "run",
                launches("actd; : >started; sh lib/scripts/warm-later.sh . $(sh -c 'echo $$') 2>/dev/null || true"));
    }

    /**
     * An unpacked release without a cache, on a host with 8 GiB. Its {@code sleep} waits only for the file
     * {@code started}.
     */
    private void createRelease(String java) throws Exception {
        fakeJava(java);
        shell("""
        mkdir "$0/actd" && mv "$0/lib" "$0/actd" && mkdir -p "$0/lib/scripts" "$0/lib/tools" "$0/bin" && mv "$0/actd" "$0/lib"
        cp ../deploy/actd-warm "$0/bin" && cp src/main/scripts/train.sh "$0/lib/scripts/train-actd.sh"
        for script in find-jdk lock warm-later; do cp "src/main/scripts/$script.sh" "$0/lib/scripts"; done
        sed 's/^if . -r "$scripts.build.sh" .; then/kib=8388608; &/' ../bin/actd >"$0/bin/actd"
        cd "$0" && : >lib/scripts/train-tools.sh
        printf '#!/bin/sh\\nuntil [ -e started ]; do /bin/sleep 0.05; done\\n' >bin/sleep && chmod +x bin/*
        """);
    }

    /** An up-to-date checkout without a cache, whose JVM prints its arguments and records why it was started. */
    private void createCheckout(int trainingStatus) throws Exception {
        fakeJava("case $* in *TrainingRun*) echo train >>launches; exit " + trainingStatus
                + ";; esac; echo run >>launches; echo $*");
        shell("""
        tar -C .. -cf - bin node/src/main/scripts | tar -C "$0" -xf - && cd "$0"
        mkdir -p node/target/actd && mv lib node/target/actd
        echo 'is_up_to_date() { true; }' >>node/src/main/scripts/build.sh
        """);
    }

    private String launches(String commands) throws Exception {
        shell("cd \"$0\"; unset ACTD_NO_REBUILD ACTD_JAVA_OPTS; export"
                + " ACTD_JAVA_HOME=\"$0/jdk\" PATH=\"$0/bin:$PATH\"; "
                + commands);
        return String.join(" ", Files.readAllLines(dist.resolve("launches")));
    }

    private void fakeJava(String script) throws IOException {
        var jdk = Files.createDirectories(dist.resolve("jdk/bin")).getParent();
        Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"25\"\n");
        var java = Files.writeString(jdk.resolve("bin/java"), "#!/bin/sh\n" + script + "\n");
        assertTrue(java.toFile().setExecutable(true));
    }

    private void write(String content) throws IOException {
        Files.writeString(jar, content);
        Files.setLastModifiedTime(jar, FileTime.from(Instant.EPOCH));
    }

    private String fits() throws Exception {
        return shell("if aot_cache_is_valid \"$0\"; then echo yes; else echo no; fi");
    }

    private String shell(String command) throws Exception {
        var script = ". src/main/scripts/find-jdk.sh; " + command;
        var shell = new ProcessBuilder("sh", "-c", script, dist.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        var printed = new String(shell.getInputStream().readAllBytes()).strip();
        assertEquals(0, shell.waitFor());
        return printed;
    }
}
