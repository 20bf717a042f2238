package io.actd.testkit;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The lines that one run of a process has written to its log file. Each call reads the new lines. */
public final class LogLines {
    private final Path file;
    private final List<String> lines = new ArrayList<>(); // guarded by this
    private long position; // guarded by this; after the last whole line

    private LogLines(Path file, long position) {
        this.file = file;
        this.position = position;
    }

    /** The lines that will be written from now on. The file need not exist yet. */
    static LogLines fromEndOf(Path file) {
        try {
            return new LogLines(file, Files.exists(file) ? Files.size(file) : 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** All lines of a log file, from its beginning. */
    public static LogLines of(Path file) {
        return new LogLines(file, 0);
    }

    /** All whole lines so far. */
    public synchronized List<String> all() {
        if (!Files.exists(file)) return List.of();
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            byte[] newBytes = new byte[(int) (in.length() - position)];
            in.seek(position);
            in.readFully(newBytes);
            appendLines(newBytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return List.copyOf(lines);
    }

    private void appendLines(byte[] newBytes) {
        int start = 0;
        for (int i = 0; i < newBytes.length; i++) {
            if (newBytes[i] == '\n') {
                lines.add(new String(newBytes, start, i - start, StandardCharsets.UTF_8));
                start = i + 1;
            }
        }
        position += start;
    }

    /** Returns the first line so far that matches the predicate. */
    public Optional<String> find(Predicate<String> predicate) {
        return all().stream().filter(predicate).findFirst();
    }

    /** Waits until a line contains the text, or fails. */
    public String await(String text, Duration timeout) {
        return Polling.await("log line with " + text, timeout, () -> find(line -> line.contains(text)));
    }

    /** The last lines, for a failure message. */
    public String tail(int count) {
        List<String> copy = all();
        return String.join("\n", copy.subList(Math.max(0, copy.size() - count), copy.size()));
    }
}
