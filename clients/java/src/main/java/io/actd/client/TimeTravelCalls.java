package io.actd.client;

import io.actd.client.Call.Idempotency;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.RevisionAtRequest;
import io.actd.protocol.extension.RevisionAtResponse;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The RPCs RevisionAt, Changes and Undo as futures, which complete on a network thread. */
record TimeTravelCalls(ActiveCalls calls) {
    /** @param keys those whose state must be exact; null if the revision itself must be */
    CompletableFuture<Long> revisionAt(Instant time, @Nullable Keys keys) {
        var request = RevisionAtRequest.newBuilder()
                .setUnixMillis(time.toEpochMilli())
                .setAllowInexact(true)
                .build();
        return calls.call(ExtensionGrpc.getRevisionAtMethod(), request, Function.identity(), Idempotency.READ_ONLY)
                .thenCompose(answer -> requireExact(time, keys, answer));
    }

    private CompletableFuture<Long> requireExact(Instant time, @Nullable Keys keys, RevisionAtResponse answer) {
        long earliest = answer.getRevision();
        if (answer.getPrecisionMillis() == 0) return CompletableFuture.completedFuture(earliest);
        // A member that names no latest revision leaves all later ones possible.
        long latest = answer.getLatestRevision() == 0 ? answer.getHeader().getRevision() : answer.getLatestRevision();
        var differs = keys == null
                ? CompletableFuture.completedFuture(true)
                : hasChange(
                        changesRequest(keys, earliest, latest).setKeysOnly(true).setLimit(1));
        return differs.thenApply(inexact -> {
            if (inexact) throw new InexactTimeException(time, earliest, latest);
            return earliest;
        });
    }

    private CompletableFuture<Boolean> hasChange(ChangesRequest.Builder request) {
        return calls.call(ExtensionGrpc.getChangesMethod(), request.build(), Function.identity(), Idempotency.READ_ONLY)
                .thenCompose(page ->
                        page.getChangesCount() > 0 || page.getNextPageToken().isEmpty()
                                ? CompletableFuture.completedFuture(page.getChangesCount() > 0)
                                : hasChange(request.setPageToken(page.getNextPageToken())));
    }

    CompletableFuture<List<TimedChange>> changes(Keys keys, long afterRevision, long toRevision) {
        return remainingChanges(changesRequest(keys, afterRevision, toRevision), new ArrayList<>());
    }

    private static ChangesRequest.Builder changesRequest(Keys keys, long afterRevision, long toRevision) {
        return ChangesRequest.newBuilder()
                .setKey(ProtoConverter.bytes(keys.from()))
                .setRangeEnd(ProtoConverter.bytes(keys.end()))
                .setAfterRevision(afterRevision)
                .setToRevision(toRevision);
    }

    private CompletableFuture<List<TimedChange>> remainingChanges(
            ChangesRequest.Builder request, List<TimedChange> all) {
        var call = calls.call(
                ExtensionGrpc.getChangesMethod(), request.build(), Function.identity(), Idempotency.READ_ONLY);
        return call.thenCompose(page -> {
            for (var change : page.getChangesList()) {
                var time = change.getUnixMillis() == 0 ? null : Instant.ofEpochMilli(change.getUnixMillis());
                all.add(new TimedChange(
                        ProtoConverter.change(change.getEvent()),
                        time,
                        Duration.ofMillis(change.getPrecisionMillis())));
            }
            if (page.getNextPageToken().isEmpty()) return CompletableFuture.completedFuture(List.copyOf(all));
            if (request.getToRevision() == 0) {
                request.setToRevision(page.getHeader().getRevision());
            }
            return remainingChanges(request.setPageToken(page.getNextPageToken()), all);
        });
    }

    CompletableFuture<UndoResult> previewUndo(Keys keys, long toRevision) {
        var request = undoRequest(keys, toRevision).setDryRun(true).build();
        return calls.call(ExtensionGrpc.getUndoMethod(), request, TimeTravelCalls::result, Idempotency.READ_ONLY);
    }

    CompletableFuture<List<UndoStep>> planUndo(Keys keys, long toRevision) {
        var request = undoRequest(keys, toRevision)
                .setDryRun(true)
                .setAllowSteps(true)
                .setLimit(1)
                .build();
        return calls.call(
                ExtensionGrpc.getUndoMethod(), request, response -> steps(keys, response), Idempotency.READ_ONLY);
    }

    private static List<UndoStep> steps(Keys whole, UndoResponse response) {
        if (response.getStepsCount() == 0) {
            boolean changes = response.getCreated() + response.getUpdated() + response.getDeleted() > 0;
            return changes
                    ? List.of(new UndoStep(
                            whole, result(response.toBuilder().clearEvents().build())))
                    : List.of();
        }
        long revision = response.getHeader().getRevision();
        return response.getStepsList().stream()
                .map(step -> new UndoStep(
                        new Keys(
                                ProtoConverter.bytes(step.getKey()),
                                step.getNextKey().isEmpty() ? whole.end() : ProtoConverter.bytes(step.getNextKey())),
                        new UndoResult(
                                revision,
                                step.getCreated(),
                                step.getUpdated(),
                                step.getDeleted(),
                                step.getSkipped(),
                                List.of())))
                .toList();
    }

    CompletableFuture<UndoResult> undo(Keys keys, long toRevision, long unchangedSince) {
        var request =
                undoRequest(keys, toRevision).setUnchangedSince(unchangedSince).build();
        return calls.call(ExtensionGrpc.getUndoMethod(), request, TimeTravelCalls::result, Idempotency.AT_MOST_ONCE);
    }

    private static UndoRequest.Builder undoRequest(Keys keys, long toRevision) {
        return UndoRequest.newBuilder()
                .setKey(ProtoConverter.bytes(keys.from()))
                .setRangeEnd(ProtoConverter.bytes(keys.end()))
                .setToRevision(toRevision);
    }

    private static UndoResult result(UndoResponse response) {
        return new UndoResult(
                response.getHeader().getRevision(),
                response.getCreated(),
                response.getUpdated(),
                response.getDeleted(),
                response.getSkipped(),
                response.getEventsList().stream().map(ProtoConverter::change).toList());
    }
}
