package io.actd.multijvm.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.util.List;

/** Formats differences for the failure message. */
final class Differences {
    private static final int MAX_CHARACTERS = 3_000;
    private static final int MAX_EVENTS = 5;

    private Differences() {}

    static String oneLine(Message message) {
        String text = TextFormat.printer().printToString(message).replaceAll("\\s+", " ");
        return text.length() <= MAX_CHARACTERS
                ? text
                : text.substring(0, MAX_CHARACTERS) + "… (" + message.getSerializedSize() + " bytes)";
    }

    /** The expected events of a watcher and those from each server, beginning with the first difference. */
    static String ofEvents(
            StoreView.Watcher watcher, List<Event> log, List<WatchResponse> etcd, List<WatchResponse> actd) {
        List<Event> ofEtcd = events(etcd);
        List<Event> ofActd = events(actd);
        int same = 0;
        while (ofEtcd.size() > same
                && ofActd.size() > same
                && log.size() > same
                && ofEtcd.get(same).equals(ofActd.get(same))
                && withoutPrevious(ofEtcd.get(same)).equals(log.get(same))) {
            same++;
        }
        return "  events of " + watcher + " after the first " + same
                + "\n  log:  " + from(same, log)
                + "\n  etcd: " + from(same, ofEtcd) + cancellations(etcd)
                + "\n  actd: " + from(same, ofActd) + cancellations(actd);
    }

    static Event withoutPrevious(Event event) {
        return event.toBuilder().clearPrevKv().build();
    }

    private static List<Event> events(List<WatchResponse> responses) {
        return responses.stream()
                .flatMap(response -> response.getEventsList().stream())
                .toList();
    }

    private static String from(int first, List<Event> events) {
        return events.size() + " in all; "
                + events.stream()
                        .skip(first)
                        .limit(MAX_EVENTS)
                        .map(Differences::oneLine)
                        .toList();
    }

    private static String cancellations(List<WatchResponse> responses) {
        return responses.stream()
                .filter(WatchResponse::getCanceled)
                .map(response -> "; end " + oneLine(response))
                .reduce("", String::concat);
    }
}
