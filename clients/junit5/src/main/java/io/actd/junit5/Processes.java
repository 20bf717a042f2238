package io.actd.junit5;

import io.actd.testkit.ExternalMember;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.condition.OS;

/** What the processes of members and of nodes have in common. */
final class Processes {
    /** These are meant for the test's JVM. A debugger's port or another collector would keep a JVM from starting. */
    static final Map<String, String> NO_INHERITED_OPTIONS =
            Map.of("JAVA_TOOL_OPTIONS", "", "JDK_JAVA_OPTIONS", "", "_JAVA_OPTIONS", "");

    private Processes() {}

    /** Returns the path of a program of the JDK that runs the tests. */
    static String jdkProgram(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    /**
     * Returns the mutable beginning of a JVM's command line.
     *
     * @param temporary a directory that the test deletes, because a killed JVM leaves its native libraries there
     */
    static List<String> java(Path temporary) {
        return new ArrayList<>(List.of(
                jdkProgram("java"),
                "-Xmx1g",
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Djava.io.tmpdir=" + temporary));
    }

    /** Starts a process that cannot outlive this JVM, and does not wait for it. */
    static ExternalMember launch(List<String> command, Map<String, String> environment, Path logFile) {
        if (OS.WINDOWS.isCurrentOs()) {
            throw new IllegalStateException("members and nodes in separate processes need POSIX signals, which Windows"
                    + " lacks; run the tests in WSL, or skip the class with @DisabledOnOs(OS.WINDOWS)");
        }
        return new ExternalMember(ExternalMember.withWatchdog(command), environment, logFile);
    }
}
