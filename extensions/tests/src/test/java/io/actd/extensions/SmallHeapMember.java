package io.actd.extensions;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.MemberFlags;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Starts {@code bin/actd} with a limited heap. The process exits if that runs out. */
public final class SmallHeapMember {
    private SmallHeapMember() {}

    /**
     * Does not wait until the member is ready.
     *
     * @param maxHeap such as {@code -Xmx128m}
     */
    public static ExternalMember launch(String maxHeap, Map<String, String> flags, Path logFile) {
        var command = new ArrayList<>(List.of(System.getProperty("actd.command", "../../bin/actd")));
        command.addAll(MemberFlags.arguments(flags));
        var options = System.getenv().getOrDefault("ACTD_JAVA_OPTS", "") + " -XX:+UseSerialGC " + maxHeap;
        return new ExternalMember(command, Map.of("ACTD_JAVA_OPTS", options), logFile);
    }
}
