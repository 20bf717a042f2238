package io.actd.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.protocol.ServerVersion;
import io.actd.testkit.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Unpacks what the release build has left in {@code deploy/target/release}, and runs the README's commands from it. */
@Tag("nightly")
@Tag("isolated") // ReadmeIT uses the same ports
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReleaseIT {
    private static final Path RELEASE =
            Path.of("../deploy/target/release").toAbsolutePath().normalize();
    private static final String NAME = "actd-" + ServerVersion.ACTD;
    private static final String ARCH = System.getProperty("os.arch").replace("aarch64", "arm64");
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Starts a shell as the Helm chart starts a container. Takes the root, the user, the directory and variables. */
    private static final String CONTAINER = """
            root=$1 user=$2 directory=$3; shift 3
            ip link set lo up
            mkdir -p "$root/proc" "$root/dev"
            echo "127.0.0.1 localhost $(uname -n)" >"$root/etc/hosts"
            mount --bind "$root" "$root"
            mount --bind "$root/data" "$root/data"
            mount --rbind /dev "$root/dev"
            mount -t proc proc "$root/proc"
            mount -t tmpfs tmpfs "$root/tmp"
            mount -o remount,bind,ro "$root"
            exec chroot --userspec="$user" "$root" env -i -C "$directory" "$@" sh
            """;

    @TempDir
    Path directory;

    private ReadmeShell shell;

    @BeforeAll
    static void requireRelease() {
        assumeTrue(Files.exists(RELEASE), "no release has been built");
    }

    @AfterEach
    void stopProcesses() {
        if (shell != null) shell.close();
    }

    @Test
    void archive_runsTheReadme() throws Exception {
        Path home = unpack("linux-" + ARCH);
        shell = new ReadmeShell(home.resolve("README.md"), home, List.of("sh"));
        shell.runMemberAndConsole();
        shell.run("bin/actdctl snapshot save saved.db && bin/actdutl snapshot restore saved.db --data-dir restored");
        shell.run("kill $! && wait");
        shell.runCluster();
    }

    // Under this name of the architecture, RocksDB is the default engine, as on arm64 and macOS.
    @Test
    void archiveWithRocksDb_createsItsAotCaches() throws Exception {
        Path home = unpack("linux-" + ARCH);
        String arch = "JDK_JAVA_OPTIONS=-Dos.arch=" + run("uname", "-m");
        String output = run("env", arch, "ACTD_TRAINING_SECONDS=0", home + "/bin/actd-warm");
        assertTrue(output.contains("writing the cache"), output);
        assertFalse(output.contains("without an AOT cache"), output);
    }

    @Test
    void image_runsTheReadmeAndItsEntrypointWithoutRoot() throws Exception {
        JsonNode config = startContainer();

        assertEquals("10001", shell.run("id -u").strip());
        for (String usedByChart : List.of("actd", "actdctl", "actdutl", "cat", "curl", "cut", "grep", "sed")) {
            shell.run("command -v " + usedByChart);
        }
        shell.run("ln -s ../opt/actd/bin bin");
        shell.runMemberAndConsole();
        shell.run("kill $! && wait");
        assertEquals("700", shell.run("stat -c %a /data/actd").strip());
        shell.start(config.get("Entrypoint").get(0).asText() + " --listen-client-urls=http://127.0.0.1:2379");
        assertEquals(
                "hello", shell.run("actdctl get greeting --print-value-only").strip());
        shell.run("kill $! && wait");
        shell.runCluster();
    }

    // bin/actd selects the collector by the container's memory, and both must accept the cache.
    @ParameterizedTest
    @ValueSource(strings = {"", "-XX:+UseSerialGC -Xmx128m"})
    void image_loadsTheClassesOfAllProgramsFromAotCaches(String options) throws Exception {
        JsonNode config = startContainer();
        shell.run("export ACTD_JAVA_OPTS='" + options + " -Xlog:class+load,aot*:file=/data/jvm-%p.log'");
        shell.start(config.get("Entrypoint").get(0).asText());
        shell.run("actdctl snapshot save saved.db && actdutl snapshot status saved.db && kill $! && wait");

        for (String main : List.of("node.Main", "cli.actdctl.Actdctl", "cli.actdutl.Actdutl")) {
            String loaded = shell.run("grep -hF ' io.actd." + main + " source: ' jvm-*.log");
            assertTrue(loaded.contains("source: shared objects file"), loaded);
        }
        // Machine code from the build host would crash on a CPU with fewer instructions.
        shell.run("! grep 'Loaded [1-9][0-9]* AOT code entries' jvm-*.log");
    }

    @ParameterizedTest
    @CsvSource({
        "linux-amd64, 8, (x86_64|linux64|linux64-musl|leveldbjni|(native|linux/amd64)/liblz4-java)\\.so",
        "linux-arm64, 7, (aarch_?64(-musl)?|(native|linux/aarch64)/liblz4-java)\\.so",
        "darwin-amd64, 4, (x86_64\\.jnilib|(native|darwin/x86_64)/liblz4-java\\.dylib)",
        "darwin-arm64, 4, ((aarch_64|arm64)\\.jnilib|(native|darwin/aarch64)/liblz4-java\\.dylib)"
    })
    void archive_hasEachJarOnceAndOnlyItsOwnNativeLibraries(String platform, int count, String ending)
            throws Exception {
        Path lib = unpack(platform).resolve("lib");
        var jars = new HashSet<Path>();
        var names = new ArrayList<String>();
        for (Path file : files(lib)) {
            names.add(file.toString());
            if (!file.toString().endsWith(".jar")) continue;
            assertTrue(jars.add(file.getFileName()), file::toString);
            try (var jar = new ZipFile(file.toFile())) {
                jar.stream().map(ZipEntry::getName).forEach(names::add);
            }
        }
        names.removeIf(name -> !name.matches(".*\\.(so|dll|jnilib|dylib)"));
        assertEquals(count, names.size(), names::toString);
        assertTrue(names.stream().allMatch(name -> name.matches(".*" + ending)), names::toString);
        for (String shared : Files.readAllLines(lib.resolve("tools/shared-jars"))) {
            assertTrue(Files.exists(lib.resolve("tools/lib").resolve(shared)), shared);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"linux-amd64", "linux-arm64", "darwin-amd64", "darwin-arm64"})
    void billsOfMaterials_haveTheHashesOfTheShippedJars(String platform) throws Exception {
        Path home = unpack(platform);
        var shipped = new TreeMap<String, String>();
        for (Path file : files(home)) {
            if (!file.toString().endsWith(".jar")) continue;
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(file));
            shipped.put(HexFormat.of().formatHex(hash), file.getFileName().toString());
        }
        var ofArchive = namesBySha256(read(home + "/bom.json"));
        assertEquals(shipped.keySet(), ofArchive.keySet());
        var ofRelease = namesBySha256(read(file(".cdx.json")));
        shipped.forEach((hash, jar) -> {
            assertTrue(jar.startsWith(ofArchive.get(hash)), jar);
            assertTrue(ofRelease.containsKey(hash), jar);
        });
    }

    /** Includes nested components, but not the published jars from which others were made. */
    private static Map<String, String> namesBySha256(JsonNode parent) {
        var names = new TreeMap<String, String>();
        for (JsonNode component : parent.path("components")) {
            String name = component.get("name").asText() + "-"
                    + component.path("version").asText();
            for (JsonNode hash : component.path("hashes")) {
                if (hash.get("alg").asText().equals("SHA-256")) {
                    names.put(hash.get("content").asText(), name);
                }
            }
            names.putAll(namesBySha256(component));
        }
        return names;
    }

    @Test
    void chart_usesTheImageOfThisVersion() throws Exception {
        String helm = Programs.require("helm").toString();
        String objects = run(helm, "template", file(".tgz"), "--kube-version=1.34.0", "--set=image.repository=actd");
        assertTrue(objects.contains("image: \"actd:" + ServerVersion.ACTD + "\""), objects);
    }

    @Test
    void mavenBundle_hasSourcesAndJavadocOfEveryJar() throws Exception {
        try (var bundle = new ZipFile(file("-maven.zip"))) {
            var names = bundle.stream().map(ZipEntry::getName).toList();
            var jars = names.stream()
                    .filter(name -> name.endsWith(ServerVersion.ACTD + ".jar"))
                    .toList();
            assertFalse(jars.isEmpty());
            assertTrue(names.contains("io/actd/actd-bom/%1$s/actd-bom-%1$s.pom".formatted(ServerVersion.ACTD)));
            for (String jar : jars) {
                for (String ending : List.of(".pom", "-sources.jar", "-javadoc.jar", ".jar.sha1", ".jar.md5")) {
                    assertTrue(names.contains(jar.replace(".jar", ending)), jar + " has no " + ending);
                }
            }
        }
    }

    @Test
    void mavenBundle_hasTheNoticeInEveryJar() throws Exception {
        try (var bundle = FileSystems.newFileSystem(Path.of(file("-maven.zip")))) {
            for (Path file : files(bundle.getPath("/"))) {
                if (!file.toString().endsWith(ServerVersion.ACTD + ".jar")) continue;
                try (var jar = FileSystems.newFileSystem(file)) {
                    assertEquals(
                            -1, Files.mismatch(Path.of("../NOTICE"), jar.getPath("META-INF/NOTICE")), file::toString);
                }
            }
        }
    }

    @Test
    void checksums_matchAllOtherFiles() throws Exception {
        String checked = run("env", "-C", RELEASE.toString(), "sha256sum", "--check", "--strict", "SHA256SUMS");
        assertEquals(files(RELEASE).size() - 1, checked.lines().count(), checked);
    }

    private Path unpack(String platform) throws Exception {
        run("tar", "-xzf", file("-" + platform + ".tar.gz"));
        return directory.resolve(NAME);
    }

    /** Starts {@link #shell} in the image for this host's architecture, and returns the image's configuration. */
    private JsonNode startContainer() throws Exception {
        assumeTrue(run("id", "-u").equals("0"), "chroot needs root");
        assumeTrue(Files.exists(Path.of(file("-image-" + ARCH + ".tar"))), "the release has no image");
        Path root = Files.createDirectory(directory.resolve("root"));
        JsonNode config = unpackImage(root);
        assertFalse(Files.exists(root.resolve("app/libs")), "Jib has added jars");
        var command = new ArrayList<>(List.of("unshare", "--mount", "--net", "--pid", "--kill-child"));
        command.addAll(List.of("sh", "-ec", CONTAINER, "sh", root.toString()));
        command.addAll(
                List.of(config.get("User").asText(), config.get("WorkingDir").asText()));
        config.get("Env").forEach(variable -> command.add(variable.asText()));
        shell = new ReadmeShell(root.resolve("opt/actd/README.md"), root.resolve("data"), command);
        return config;
    }

    /** Returns the image's configuration. Ignores whiteouts, which actd's layers do not have. */
    private JsonNode unpackImage(Path root) throws Exception {
        run("tar", "-xf", file("-image-" + ARCH + ".tar"));
        JsonNode manifest = read("manifest.json").get(0);
        for (JsonNode layer : manifest.get("Layers")) {
            run("tar", "--numeric-owner", "-C", root.toString(), "-xf", layer.asText());
        }
        return read(manifest.get("Config").asText()).get("config");
    }

    private JsonNode read(String file) throws IOException {
        return JSON.readTree(directory.resolve(file).toFile());
    }

    private String run(String... command) throws Exception {
        var process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        return output.strip();
    }

    private static String file(String ending) {
        return RELEASE.resolve(NAME + ending).toString();
    }

    private static List<Path> files(Path top) throws IOException {
        try (var paths = Files.walk(top)) {
            return paths.filter(Files::isRegularFile).toList();
        }
    }
}
