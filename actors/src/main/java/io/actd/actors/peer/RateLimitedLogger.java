package io.actd.actors.peer;

import io.actd.persistence.environment.Clock;
import io.actd.protocol.ExtensionApi;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Logs at most one warning per subject and minute, with the number of suppressed ones. Remembers the last
 * {@value #MAX_SUBJECTS} subjects. Thread-safe.
 */
@ExtensionApi
public final class RateLimitedLogger {
    private static final long INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int MAX_SUBJECTS = 64;

    private static final class Subject {
        private long loggedNanos;
        private long suppressed;
    }

    private final Logger log;
    private final Clock clock;
    private final SequencedMap<String, Subject> subjects = new LinkedHashMap<>();

    /** Creates a logger that writes to {@code log}. */
    public RateLimitedLogger(Logger log, Clock clock) {
        this.log = log;
        this.clock = clock;
    }

    /** Logs the text, unless a warning about this subject was logged within the last minute. */
    public void warn(String subject, String text) {
        warn(subject, text, null);
    }

    /** Logs like {@link #warn(String, String)}, and adds the field {@code error} unless that is null. */
    public synchronized void warn(String subject, String text, @Nullable String error) {
        long now = clock.nanoTime();
        var known = subjects.get(subject);
        if (known != null && now - known.loggedNanos < INTERVAL_NANOS) {
            known.suppressed++;
            return;
        }
        if (known == null) {
            known = new Subject();
            subjects.put(subject, known);
            if (subjects.size() > MAX_SUBJECTS) subjects.pollFirstEntry();
        }
        var line = error == null ? log.atWarn() : log.atWarn().addKeyValue("error", error);
        if (known.suppressed == 0) line.log(text);
        else line.log("{} (and {} times since the last line)", text, known.suppressed);
        known.loggedNanos = now;
        known.suppressed = 0;
    }
}
