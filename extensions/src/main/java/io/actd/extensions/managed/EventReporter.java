package io.actd.extensions.managed;

import io.actd.extensions.api.TerminalText;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MembershipEvent;
import java.util.Locale;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs and counts each membership event that this member applies, except those from before its start. Not thread-safe.
 */
final class EventReporter {
    private static final Logger log = LoggerFactory.getLogger(EventReporter.class);

    private final Consumer<MembershipEvent> onEvent;
    private final long startMillis;
    private long reportedVersion;

    EventReporter(Consumer<MembershipEvent> onEvent, long startMillis) {
        this.onEvent = onEvent;
        this.startMillis = startMillis;
    }

    void report(ManagedMembership managed) {
        if (reportedVersion > 0 && !managed.hasSettings()) {
            log.info("the membership is manual again, because no member was started with --voters");
        }
        for (var event : managed.getEventsList()) {
            if (event.getVersion() <= reportedVersion || event.getUnixMillis() < startMillis) continue;
            onEvent.accept(event);
            log.atInfo()
                    .addKeyValue("action", event.getAction().name().toLowerCase(Locale.ROOT))
                    .addKeyValue("member-id", Long.toHexString(event.getMemberId()))
                    .addKeyValue("member-name", event.getName())
                    .addKeyValue("reason", event.getReason())
                    .addArgument(TerminalText.SHOWN)
                    .log("managed membership changed");
        }
        reportedVersion = managed.getVersion();
    }
}
