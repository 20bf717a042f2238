package io.actd.simulation.client;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import io.actd.testkit.check.Operation;
import java.util.function.LongConsumer;

/**
 * Puts two values into a key, and then undoes the second. The history records the undo as a put of the first value,
 * so the checkers verify its effect. An undo whose guard is older than the second put must have none.
 */
public final class UndoClient extends Client {
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private int rounds;

    /** Creates a client that sends nothing until it is started. */
    public UndoClient(Context context) {
        super(context, PAUSE_NANOS);
    }

    @Override
    void runRound() {
        var key = "k/undo" + ++rounds % 3;
        var good = put(key, "good" + rounds).build();
        var bad = put(key, "bad" + rounds).build();
        write(good, first -> write(bad, second -> undo(good, first, random.nextInt(4) == 0 ? first : second)));
    }

    private void write(PutRequest put, LongConsumer withRevision) {
        send(put, call -> {
            if (call.result() instanceof CallResult.Success(var response))
                withRevision.accept(Operation.revision(response));
            else start();
        });
    }

    private void undo(PutRequest restored, long toRevision, long unchangedSince) {
        var undo = UndoRequest.newBuilder()
                .setKey(restored.getKey())
                .setToRevision(toRevision)
                .setUnchangedSince(unchangedSince);
        send(undo.build(), call -> {
            var result = call.result();
            // An undo that is left out of the history is reported if it has an effect after all.
            boolean refused = result.is(EtcdError.UNDO_CONFLICT) || result.is(EtcdError.COMPACTED);
            var asPut = result instanceof CallResult.Success(UndoResponse done)
                    ? new CallResult.Success(
                            PutResponse.newBuilder().setHeader(done.getHeader()).build())
                    : result;
            if (!refused && unchangedSince > toRevision) record(restored, call.with(asPut));
            start();
        });
    }
}
