package io.actd.persistence.identity;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.wal.Wal;
import io.actd.raft.LogRollbackException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a disk, stored in {@code disk.json} next to the WAL and written before anything else. A disk that has
 * lost its WAL gets a new identity, because it has forgotten the votes and entries that it acknowledged.
 *
 * @param disk a random unsigned 64-bit id, never 0
 * @param used true once the disk has a WAL
 * @param incarnation the cluster incarnation to which the WAL belongs or is about to belong
 * @param name the name of the process that has {@linkplain #claim claimed} the disk; null if none has, and once the
 *     disk has a WAL
 */
public record DiskIdentity(
        long disk,
        boolean used,
        Incarnation incarnation,
        @Nullable String name) {
    private static final String NAME = "disk.json";
    private static final ObjectMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();
    /** The checksum covers the text, so the layout is part of the file format. */
    private static final DefaultPrettyPrinter LAYOUT = new DefaultPrettyPrinter(Separators.createDefaultInstance()
                    .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                    .withObjectEmptySeparator(""))
            .withObjectIndenter(new DefaultIndenter("  ", "\n"));

    /**
     * The file's content, with ids in hexadecimal as in logs and etcdctl. The component names are the JSON field names.
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    private record JsonForm(
            @Nullable String disk,
            boolean used,
            @Nullable String history,
            long sinceMillis,
            @Nullable Map<String, String> founders,
            @Nullable String origin,
            @Nullable String name,
            @Nullable String crc32) {
        /** Returns a copy with the checksum of all other fields. */
        JsonForm withChecksum() {
            var crc = new CRC32();
            var all = new JsonForm(disk, used, history, sinceMillis, founders, origin, name, null).toJson();
            crc.update(all.getBytes(StandardCharsets.UTF_8));
            return new JsonForm(
                    disk, used, history, sinceMillis, founders, origin, name, Long.toHexString(crc.getValue()));
        }

        String toJson() {
            return UncheckedIo.get(() -> JSON.writer(LAYOUT).writeValueAsString(this));
        }
    }

    /** Creates an identity that no process has claimed. */
    public DiskIdentity(long disk, boolean used, Incarnation incarnation) {
        this(disk, used, incarnation, null);
    }

    /**
     * Returns the identity of the disk with this WAL directory, and durably creates one if there is none. Blocking I/O.
     *
     * @throws LogRollbackException if there is a WAL and the identity file is corrupt or unreadable
     */
    public static DiskIdentity of(Environment environment, Path walDir) {
        var existing = load(environment.disk(), walDir);
        if (!Wal.exists(environment.disk(), walDir)) {
            if (existing != null && !existing.used) return existing;
            return generate(environment, null).write(environment, walDir);
        }
        if (existing != null && existing.used) return existing;
        if (existing == null && environment.disk().exists(file(walDir))) {
            // The WAL does not record its incarnation, so without the file this member might join a different one.
            throw new LogRollbackException(file(walDir) + " is corrupt: its checksum does not match");
        }
        var identity = existing == null ? generate(environment, null) : existing;
        return identity.withLog(Wal.readMetadata(environment.disk(), walDir).clusterId(), environment, walDir);
    }

    /**
     * Returns the identity of a disk without a WAL for the process of this name, and durably creates one if necessary.
     * Blocking I/O.
     *
     * <p>An identity that was created under another name is replaced. It may be a copy, as on machines that were made
     * from one image.
     */
    public static DiskIdentity claim(Environment environment, Path walDir, String name) {
        var existing = read(environment.disk(), walDir);
        if (existing != null && name.equals(existing.name)) return existing;
        var found = existing == null || existing.used ? Incarnation.UNKNOWN : existing.incarnation;
        return new DiskIdentity(random(environment), false, found, name).write(environment, walDir);
    }

    /** Generates a new identity for the process of this name, if there is one, without writing it. */
    public static DiskIdentity generate(Environment environment, @Nullable String name) {
        return new DiskIdentity(random(environment), false, Incarnation.UNKNOWN, name);
    }

    /** Durably records that the disk now has a WAL of the given cluster. */
    public DiskIdentity withLog(long clusterId, Environment environment, Path walDir) {
        return new DiskIdentity(disk, true, incarnation.id() == 0 ? Incarnation.ofClusterId(clusterId) : incarnation)
                .write(environment, walDir);
    }

    /** Durably records the incarnation that the disk is about to join. */
    public DiskIdentity withIncarnation(Incarnation next, Environment environment, Path walDir) {
        return new DiskIdentity(disk, used, next, name).write(environment, walDir);
    }

    private static long random(Environment environment) {
        long id = environment.random().nextLong();
        return id == 0 ? 1 : id;
    }

    /** Returns the path of the identity file that belongs to this WAL directory. */
    public static Path file(Path walDir) {
        return walDir.toAbsolutePath().resolveSibling(NAME);
    }

    /** Returns the stored identity, or null if the file is missing or corrupt. Blocking I/O. */
    public static @Nullable DiskIdentity read(Disk disk, Path walDir) {
        try {
            return load(disk, walDir);
        } catch (LogRollbackException unreadable) {
            return null;
        }
    }

    private static @Nullable DiskIdentity load(Disk disk, Path walDir) {
        var path = file(walDir);
        try {
            return disk.exists(path) ? parse(TextFiles.read(disk, path)) : null;
        } catch (UncheckedIOException e) {
            // A file that cannot be opened, for example for lack of permission, is not damaged.
            if (e.getCause() instanceof FileSystemException || !Wal.exists(disk, walDir)) throw e;
            throw new LogRollbackException(path + " cannot be read: " + e.getCause());
        }
    }

    private static @Nullable DiskIdentity parse(String text) {
        try {
            var stored = JSON.readValue(text, JsonForm.class);
            if (stored == null || !stored.equals(stored.withChecksum())) return null;
            var initialDisks = new TreeMap<Long, Long>();
            if (stored.founders != null) {
                stored.founders.forEach((id, disk) -> initialDisks.put(parseHex(id), parseHex(disk)));
            }
            var incarnation = new Incarnation(
                    parseHex(stored.history), stored.sinceMillis, initialDisks, parseHex(stored.origin));
            return new DiskIdentity(parseHex(stored.disk), stored.used, incarnation, stored.name);
        } catch (JsonProcessingException | NumberFormatException e) {
            return null;
        }
    }

    private static long parseHex(@Nullable String hex) {
        return hex == null ? 0 : Long.parseUnsignedLong(hex, 16);
    }

    private DiskIdentity write(Environment environment, Path walDir) {
        var initialDisks = new TreeMap<String, String>();
        incarnation.initialDisks().forEach((id, diskId) -> initialDisks.put(MemberIds.hex(id), MemberIds.hex(diskId)));
        var stored = new JsonForm(
                        MemberIds.hex(disk),
                        used,
                        MemberIds.hex(incarnation.id()),
                        incarnation.sinceMillis(),
                        initialDisks,
                        incarnation.isReset() ? MemberIds.hex(incarnation.origin()) : null,
                        name,
                        null)
                .withChecksum();
        TextFiles.replace(environment, file(walDir), stored.toJson() + "\n");
        return this;
    }
}
