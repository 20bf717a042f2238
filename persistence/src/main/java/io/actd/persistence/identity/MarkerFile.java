package io.actd.persistence.identity;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.UncheckedIo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A JSON file in the directory {@code member} that changes how the next start proceeds. All methods do blocking I/O,
 * and throw {@link UncheckedIOException} if it fails.
 */
public enum MarkerFile {
    /** The data directory was restored from a snapshot for these members, and has not served clients yet. */
    RESTORED("restored.json"),
    /** The data directory holds a duplicate bootstrap of a cluster with these members. It must not serve clients. */
    SUPERSEDED("superseded.json"),
    /** The last start had {@code --force-new-cluster}, and has left only this member. */
    FORCED("forced.json");

    /**
     * The members of a cluster.
     *
     * @param self name of the member that owns the data directory
     * @param peerUrls of all members, by name
     */
    public record Members(String self, Map<String, List<String>> peerUrls) {
        /** Throws {@link IllegalArgumentException} if {@code self} is not a key of {@code peerUrls}. */
        public Members {
            if (!peerUrls.containsKey(self)) throw new IllegalArgumentException(self + " is not among the members");
            peerUrls = Map.copyOf(peerUrls);
        }

        /** Returns the value of {@code --initial-cluster} for these members. */
        public String initialCluster() {
            return peerUrls.entrySet().stream()
                    .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
                    .sorted()
                    .collect(Collectors.joining(","));
        }

        /** Returns the peer URLs of the member that owns the data directory. */
        public List<String> ownUrls() {
            return peerUrls.getOrDefault(self, List.of());
        }
    }

    private static final ObjectMapper JSON = new ObjectMapper();

    private final String fileName;

    MarkerFile(String fileName) {
        this.fileName = fileName;
    }

    private Path file(Path dataDir) {
        return dataDir.toAbsolutePath().resolve("member").resolve(fileName);
    }

    /** Returns the members in this marker, or empty if the data directory does not have it. */
    public Optional<Members> read(Disk disk, Path dataDir) {
        var file = file(dataDir);
        if (!disk.exists(file)) return Optional.empty();
        var text = TextFiles.read(disk, file);
        return UncheckedIo.get(file + " is corrupt", () -> {
            var members = JSON.readValue(text, Members.class);
            if (members == null) throw new IOException("null instead of an object");
            return Optional.of(members);
        });
    }

    /** Writes this marker atomically and durably. */
    public void write(Environment environment, Path dataDir, Members members) {
        TextFiles.replace(environment, file(dataDir), JSON.valueToTree(members) + "\n");
    }

    /** Durably deletes this marker, if it exists. */
    public void delete(Environment environment, Path dataDir) {
        var file = file(dataDir);
        if (!environment.disk().exists(file)) return;
        UncheckedIo.run("cannot delete " + file, () -> {
            environment.disk().delete(file);
            environment.disk().syncDirectory(file.resolveSibling("."));
        });
    }
}
