package io.actd.actors.managed;

import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.MemberListener;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.extension.ManagedMembership;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs and counts each membership event that this member applies, except those from before its start. Not thread-safe. */
final class EventReporter {
    private static final Logger log = LoggerFactory.getLogger(EventReporter.class);

    private final MemberListener listener;
    private final long startMillis;
    private long reportedVersion;

    EventReporter(MemberListener listener, long startMillis) {
        this.listener = listener;
        this.startMillis = startMillis;
    }

    void report(ManagedMembership managed) {
        if (reportedVersion > 0 && !managed.hasSettings())
            log.info("the membership is manual again, because no member was started with --voters");
        for (var event : managed.getEventsList()) {
            if (event.getVersion() <= reportedVersion || event.getUnixMillis() < startMillis) continue;
            listener.onEvent(new MemberEvent.FromExtension(event));
            log.atInfo()
                    .addKeyValue("action", event.getAction().name().toLowerCase(Locale.ROOT))
                    .addKeyValue("member-id", MemberIds.hex(event.getMemberId()))
                    .addKeyValue("member-name", event.getName())
                    .addKeyValue("reason", event.getReason())
                    .log("managed membership changed");
        }
        reportedVersion = managed.getVersion();
    }
}
