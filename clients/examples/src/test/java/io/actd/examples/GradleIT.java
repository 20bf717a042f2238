package io.actd.examples;

import static io.actd.examples.ConsumerIT.blocks;
import static io.actd.examples.ConsumerIT.take;
import static io.actd.examples.ConsumerIT.template;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.testkit.Programs;
import io.actd.testkit.TestSize;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The documented examples with Gradle 9.3, which ignores Maven's profiles by OS and selects the highest version of a
 * library instead of the nearest.
 */
@Tag("slow")
class GradleIT {
    private static final List<String> PAGES = List.of("README.md", "docs/reference/java-client.md");

    /** {@link ConsumerIT} runs the same example with Maven, so only the full size runs it after the resolution. */
    private static final List<String> TASKS = TestSize.of(List.of("jars"), List.of("jars", ":junit5:test"));

    /** Prints the name of the project and of each jar in a configuration. */
    private static final String JARS_TASK = """
            def resolved = configurations.%s, label = name
            tasks.register('jars') { doLast { resolved.each { println(label + ': ' + it.name) } } }
            """;

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void junit5ExampleAndEmbeddedStore_getTheRightLibraries(@TempDir Path dir) throws Exception {
        var gradle = Programs.require("gradle");
        var projects = new MavenProjects(dir);
        var examples = blocks(PAGES, "java");
        var documented = "plugins { id('application') }\n" + take(blocks(PAGES, "groovy"), "actd-junit5");
        projects.write("settings.gradle", "include('junit5', 'pekko')");
        projects.write(
                "gradle.properties",
                "org.gradle.vfs.watch=false\norg.gradle.jvmargs=-Xmx512m " + MavenProjects.JVM_OPTIONS);
        projects.write("junit5/src/test/java/OrdersTest.java", template("Junit5", take(examples, "@ActdTest")));
        // x86_64 is the name of this architecture on macOS. With it, the members need a library that actd-junit5 lacks.
        var rocksDb = "dependencies { testRuntimeOnly('org.rocksdb:rocksdbjni:%s') }\n"
                .formatted(System.getProperty("rocksdb.version"));
        projects.write("junit5/build.gradle", documented + rocksDb + JARS_TASK.formatted("testRuntimeClasspath") + """
                tasks.test {
                    jvmArgs('-XX:TieredStopAtLevel=1', '-Dos.arch=x86_64')
                    testLogging { events('passed', 'failed'); exceptionFormat = 'full' }
                }
                """);
        projects.write(
                "pekko/build.gradle",
                documented
                        + take(blocks(PAGES, "groovy"), "netty-bom")
                        + JARS_TASK.formatted("runtimeClasspath")
                        + """
                dependencies { implementation('io.actd:actd-pekko-embedded:%s') }
                dependencies { implementation('software.amazon.awssdk:s3:2.59.7') }
                """.formatted(System.getProperty("actd.version")));
        try {
            var repository = "-Dmaven.repo.local=" + projects.repository();
            var command = new ArrayList<>(List.of(gradle.toString(), "--no-daemon", repository));
            command.addAll(TASKS);
            var output = MavenProjects.run(dir, command);
            assertEquals(TASKS.contains(":junit5:test"), output.contains(" PASSED"), output);
            for (var library :
                    List.of("actd-junit5", "actd-client", "junit-platform-launcher", "junit-jupiter-engine")) {
                assertTrue(output.contains("junit5: " + library + "-"), output);
            }
            assertTrue(output.contains("pekko: netty-codec-4.2."), output);
            var unwanted = "pekko: (rocksdbjni-|grpc-netty-shaded-|netty-tcnative-|netty-.*-4\\.1\\.).*";
            assertEquals(
                    List.of(),
                    output.lines().filter(line -> line.matches(unwanted)).toList());
        } finally {
            projects.deleteLinks();
        }
    }
}
