package io.actd.node.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import com.google.common.primitives.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Prefixes each line with its syslog priority, which journald strips and records (sd-daemon(3)). The lines reach the
 * journal through stderr, because its native protocol needs Unix datagram sockets, which Java does not have.
 */
final class JournalEncoder extends EncoderBase<ILoggingEvent> {
    private final Encoder<ILoggingEvent> lines;

    JournalEncoder(Encoder<ILoggingEvent> lines) {
        this.lines = lines;
    }

    /** systemd sets {@code JOURNAL_STREAM} to the device and inode of the stream that it reads (systemd.exec(5)). */
    static boolean isStandardErrorTheJournal() {
        var journal = System.getenv("JOURNAL_STREAM");
        if (journal == null) return false;
        try {
            var stderr = Files.readAttributes(Path.of("/proc/self/fd/2"), "unix:dev,ino");
            return journal.equals(stderr.get("dev") + ":" + stderr.get("ino"));
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public byte[] headerBytes() {
        return lines.headerBytes();
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        var priority =
                switch (LogLevels.name(event)) {
                    case "fatal" -> "<2>";
                    case "error" -> "<3>";
                    case "warn" -> "<4>";
                    case "info" -> "<6>";
                    default -> "<7>";
                };
        return Bytes.concat(priority.getBytes(StandardCharsets.US_ASCII), lines.encode(event));
    }

    @Override
    public byte[] footerBytes() {
        return lines.footerBytes();
    }
}
