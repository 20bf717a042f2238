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
import io.actd.persistence.state.MemberIds;
import io.actd.persistence.wal.Wal;
import io.actd.raft.LogRollbackException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a disk, in {@code disk.json} beside the log, written before anything else. A disk that lost its log counts as a
 * new one, because it has forgotten the votes and entries it promised to keep.
 *
 * @param disk 64 random bits, not 0; unsigned
 * @param used true as soon as there is a log
 * @param incarnation history that the log belongs to, or is about to belong to
 */
public record DiskIdentity(long disk, boolean used, Incarnation incarnation) {
    private static final String NAME = "disk.json";
    private static final ObjectMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();
    /** The checksum covers the text, so the layout is part of the file format. */
    private static final DefaultPrettyPrinter LAYOUT = new DefaultPrettyPrinter(Separators.createDefaultInstance()
                    .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                    .withObjectEmptySeparator(""))
            .withObjectIndenter(new DefaultIndenter("  ", "\n"));

    /** The form in the file: ids in hexadecimal, as logs and etcdctl print them. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    private record JsonForm(
            @Nullable String disk,
            boolean used,
            @Nullable String history,
            long sinceMillis,
            @Nullable Map<String, String> founders,
            @Nullable String crc32) {
        /** The checksum of all but itself. */
        JsonForm withChecksum() {
            var crc = new CRC32();
            var all = new JsonForm(disk, used, history, sinceMillis, founders, null).toJson();
            crc.update(all.getBytes(StandardCharsets.UTF_8));
            return new JsonForm(disk, used, history, sinceMillis, founders, Long.toHexString(crc.getValue()));
        }

        String toJson() {
            try {
                return JSON.writer(LAYOUT).writeValueAsString(this);
            } catch (JsonProcessingException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** The identity of the disk with this log directory; made now if the disk has none. Durable; blocking I/O. */
    public static DiskIdentity of(Environment environment, Path walDir) {
        var existing = read(environment.disk(), walDir);
        if (!Wal.exists(environment.disk(), walDir)) {
            if (existing != null && !existing.used) return existing;
            return generate(environment).write(environment, walDir);
        }
        if (existing != null && existing.used) return existing;
        if (existing == null && environment.disk().exists(file(walDir))) {
            // The log does not name its history, so this member might take part in another one.
            throw new LogRollbackException(file(walDir) + " is damaged: its checksum does not match");
        }
        var identity = existing == null ? generate(environment) : existing;
        return identity.withLog(Wal.readMetadata(environment.disk(), walDir).clusterId(), environment, walDir);
    }

    /** A new disk, of which nothing is written yet. */
    public static DiskIdentity generate(Environment environment) {
        return new DiskIdentity(random(environment), false, Incarnation.UNKNOWN);
    }

    /** The same disk, now that it has a log of that cluster. Durable. */
    public DiskIdentity withLog(long clusterId, Environment environment, Path walDir) {
        return new DiskIdentity(disk, true, incarnation.id() == 0 ? Incarnation.legacy(clusterId) : incarnation)
                .write(environment, walDir);
    }

    /** The same disk, about to take part in this history. Durable. */
    public DiskIdentity withIncarnation(Incarnation next, Environment environment, Path walDir) {
        return new DiskIdentity(disk, used, next).write(environment, walDir);
    }

    private static long random(Environment environment) {
        long id = environment.random().nextLong();
        return id == 0 ? 1 : id;
    }

    private static Path file(Path walDir) {
        return walDir.toAbsolutePath().resolveSibling(NAME);
    }

    /** The identity as it is stored; null if there is no file, or its content is damaged. Blocking I/O. */
    public static @Nullable DiskIdentity read(Disk disk, Path walDir) {
        var path = file(walDir);
        return disk.exists(path) ? parse(TextFiles.read(disk, path)) : null;
    }

    private static @Nullable DiskIdentity parse(String text) {
        try {
            var stored = JSON.readValue(text, JsonForm.class);
            if (stored == null || !stored.equals(stored.withChecksum())) return null;
            var initialDisks = new TreeMap<Long, Long>();
            if (stored.founders != null)
                stored.founders.forEach((id, disk) -> initialDisks.put(parseHex(id), parseHex(disk)));
            var incarnation = new Incarnation(parseHex(stored.history), stored.sinceMillis, initialDisks);
            return new DiskIdentity(parseHex(stored.disk), stored.used, incarnation);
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
                        null)
                .withChecksum();
        TextFiles.replace(environment, file(walDir), stored.toJson() + "\n");
        return this;
    }
}
