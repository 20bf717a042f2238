package io.actd.multijvm.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.KeyRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The state of the store as far as the generator needs it for useful requests, derived from etcd's responses. */
final class StoreView {
    /**
     * An opened watcher.
     *
     * @param from the first revision whose events it gets
     * @param compactedAtOpening the compacted revision when it was opened
     */
    record Watcher(Step.WatcherId id, WatchCreateRequest request, long from, long compactedAtOpening) {

        /** Whether it needs compacted history, so that it gets no event and is cancelled (spec W-9). */
        boolean startsCompacted() {
            return from < compactedAtOpening;
        }

        /** The events of this log that it must receive, without previous key-values. */
        List<Event> expected(List<Event> log) {
            ByteString start = request.getKey().isEmpty() ? KeyRange.ZERO : request.getKey(); // spec W-3
            return startsCompacted()
                    ? List.of()
                    : log.stream()
                            .filter(event -> event.getKv().getModRevision() >= from)
                            .filter(event -> KeyRange.contains(
                                    start, request.getRangeEnd(), event.getKv().getKey()))
                            .filter(event -> !request.getFiltersValueList()
                                    .contains(event.getType().getNumber())) // NOPUT has the number of PUT
                            .toList();
        }
    }

    private long revision = 1;
    private long compacted = -1;
    private final Map<Step.WatcherId, Watcher> opened = new HashMap<>();
    private final Set<Step.WatcherId> cancelled = new HashSet<>();
    private final List<Watcher> open = new ArrayList<>();

    void learn(Step step, StepResult outcome) {
        if (!(outcome instanceof StepResult.Success response)) return;
        learnRevision(response.message());
        switch (step) {
            case Step.Call<?, ?> call
            when call.request() instanceof CompactionRequest compaction -> compacted = compaction.getRevision();
            case Step.OpenWatch watch
            when response.message() instanceof WatchResponse created -> learnWatcher(watch, created);
            case Step.CancelWatch cancel -> {
                cancelled.add(cancel.watcher());
                open.removeIf(watcher -> watcher.id().equals(cancel.watcher()));
            }
            default -> {}
        }
    }

    private void learnRevision(Message message) {
        var field = message.getDescriptorForType().findFieldByName("header");
        if (field != null) revision = Math.max(revision, ((ResponseHeader) message.getField(field)).getRevision());
    }

    private void learnWatcher(Step.OpenWatch watch, WatchResponse created) {
        if (created.getCanceled() || watch.request().getStartRevision() < 0) return;
        var id = new Step.WatcherId(watch.stream(), created.getWatchId());
        long start = watch.request().getStartRevision();
        long from = start > 0 ? start : created.getHeader().getRevision() + 1; // spec W-5
        Watcher watcher = new Watcher(id, watch.request(), from, compacted);
        opened.put(id, watcher);
        if (!watcher.startsCompacted()) open.add(watcher);
    }

    /** The newest revision seen. */
    long revision() {
        return revision;
    }

    /** The compacted revision; −1 if there was no compaction. */
    long compacted() {
        return compacted;
    }

    /** Watchers that can be cancelled. */
    List<Watcher> open() {
        return open;
    }

    /** Whether an explicit id was ever used on this stream. */
    boolean wasUsed(int stream, long id) {
        return opened.containsKey(new Step.WatcherId(stream, id));
    }

    /** Whether the watcher was cancelled, perhaps before it had caught up. */
    boolean isCancelled(Watcher watcher) {
        return cancelled.contains(watcher.id());
    }

    /** All watchers, including cancelled ones. */
    Iterable<Watcher> all() {
        return opened.values();
    }
}
