package io.actd.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The flags that every member in a test needs, for actd and etcd. Names are without dashes, as {@code Actd.start} takes
 * them.
 */
public final class MemberFlags {
    private MemberFlags() {}

    /** Returns a mutable map for a cluster of one member. */
    public static Map<String, String> of(String name, Path dataDir, String clientUrl, String peerUrl) {
        return of(name, dataDir, clientUrl, peerUrl, name + "=" + peerUrl);
    }

    /** Returns a mutable map for a member that advertises the URLs on which it listens. */
    public static Map<String, String> of(
            String name, Path dataDir, String clientUrl, String peerUrl, String initialCluster) {
        var flags = new LinkedHashMap<String, String>();
        flags.put("name", name);
        flags.put("data-dir", dataDir.toString());
        flags.put("listen-client-urls", clientUrl);
        flags.put("advertise-client-urls", clientUrl);
        flags.put("listen-peer-urls", peerUrl);
        flags.put("initial-advertise-peer-urls", peerUrl);
        flags.put("initial-cluster", initialCluster);
        return flags;
    }

    /**
     * Returns the arguments that all members of a managed cluster have instead of {@code initial-cluster}.
     *
     * @param initialMembers their names, one for each wanted voter
     * @param directory receives the file with the peers' secret
     */
    public static List<String> managed(List<String> initialMembers, List<String> peerUrls, Path directory) {
        try {
            var secret = Files.writeString(
                    Files.createTempFile(directory, "secret", ""),
                    UUID.randomUUID().toString());
            return List.of(
                    "--voters=" + initialMembers.size(),
                    "--initial-members=" + String.join(",", initialMembers),
                    "--discovery-peer-urls=" + String.join(",", peerUrls),
                    "--peer-secret-file=" + secret);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns whether these arguments ask for managed membership. */
    public static boolean isManaged(List<String> arguments) {
        return arguments.stream().anyMatch(argument -> argument.startsWith("--voters="));
    }

    /** Returns the flags as arguments of a command line. */
    public static List<String> arguments(Map<String, String> flags) {
        return flags.entrySet().stream()
                .map(flag -> "--" + flag.getKey() + "=" + flag.getValue())
                .toList();
    }
}
