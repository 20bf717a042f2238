package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Splitter;
import com.google.common.collect.MoreCollectors;
import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Starts members without the optional libraries. {@code ConsumerIT} follows the remedies with Maven. */
class ClassPathTest {
    private static final Pattern OPTIONAL_JAR = Pattern.compile("rocksdbjni-.*");

    @AutoClose
    private static final URLClassLoader INCOMPLETE = withoutOptionalLibraries();

    private Map<String, String> flags;

    private static URLClassLoader withoutOptionalLibraries() {
        var urls = new ArrayList<URL>();
        for (var entry : Splitter.on(File.pathSeparator).split(System.getProperty("java.class.path"))) {
            var file = new File(entry);
            if (OPTIONAL_JAR.matcher(file.getName()).matches()) continue;
            urls.add(assertDoesNotThrow(() -> file.toURI().toURL()));
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    @BeforeEach
    void configure(@TempDir Path dir) {
        flags = MemberFlags.of("m1", dir.resolve("m1"), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
    }

    /** Returns the message of the {@link StartupException} with which the start fails. */
    private String refusal() throws ReflectiveOperationException {
        var start = INCOMPLETE.loadClass(Actd.class.getName()).getMethod("start", Map.class);
        var thread = Thread.currentThread();
        var original = thread.getContextClassLoader();
        thread.setContextClassLoader(INCOMPLETE);
        try {
            var failure = assertThrows(
                            InvocationTargetException.class, () -> ((AutoCloseable) start.invoke(null, flags)).close())
                    .getCause();
            assertEquals(StartupException.class.getName(), failure.getClass().getName(), failure::toString);
            return failure.getMessage();
        } finally {
            thread.setContextClassLoader(original);
        }
    }

    /** Asserts that the message has the element with which the guide declares the artifact. */
    private static void assertHasRemedyOfTheGuide(String message, String artifact) throws IOException {
        var element = Files.readAllLines(Path.of("../docs/how-to/embed-the-store-in-pekko.md")).stream()
                .filter(line -> line.contains("<artifactId>" + artifact + "<"))
                .collect(MoreCollectors.onlyElement());
        assertTrue(message.contains("\nMaven: " + element + "\n"), message);
    }

    @Tag("slow")
    @EnabledOnOs(value = OS.LINUX, architectures = "amd64", disabledReason = "every store needs RocksDB")
    @Test
    void rocksDbIsMissingForTheFlagOrTheData_startFailsWithTheRemedy() throws Exception {
        flags.put("backend", "rocksdb");
        var forFlag = refusal();
        assertTrue(forFlag.startsWith("--backend=rocksdb needs a library"), forFlag);

        Actd.start(flags).close();
        flags.remove("backend");
        var forData = refusal();
        assertTrue(forData.startsWith("the store in " + flags.get("data-dir")), forData);
        assertTrue(forData.contains("which RocksDB has created, needs a library"), forData);
        assertHasRemedyOfTheGuide(forData, "rocksdbjni");
    }

    @Test
    void remedies_nameTheVersionsOfThisBuild() throws IOException {
        var pom = Files.readString(Path.of("../pom.xml"));
        var versions = Map.of("netty.version", ClassPath.NETTY_VERSION, "rocksdb.version", Library.ROCKSDB.version());
        versions.forEach((property, version) -> assertTrue(
                pom.contains("<" + property + ">" + version + "<"), property + " in pom.xml is not " + version));
    }
}
