package io.actd.testkit.check;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.UndoRequest;
import io.actd.testkit.check.History.Rule;
import io.actd.testkit.check.History.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Verifies requests that were rejected because of their revision (spec RG-4, TX-8, C-1). A revision rejected as future
 * must not have been complete when the call began. For a revision rejected as compacted, a client must have requested a
 * compaction before the response.
 */
final class RevisionErrorChecker {
    private final RevisionTimeline completed;
    private final RevisionTimeline compactions;
    private final List<Violation> violations = new ArrayList<>();

    private RevisionErrorChecker(RevisionTimeline completed, RevisionTimeline compactions) {
        this.completed = completed;
        this.compactions = compactions;
    }

    static List<Violation> check(History history, RevisionTimeline completed, RevisionTimeline compactions) {
        RevisionErrorChecker checker = new RevisionErrorChecker(completed, compactions);
        for (Operation operation : history.operations()) {
            if (operation.outcome() instanceof Operation.Failure failure) {
                checker.checkError(operation, failure.reason());
            }
        }
        return checker.violations;
    }

    private void checkError(Operation operation, String reason) {
        if (reason.equals(EtcdError.FUTURE_REVISION.text())) checkFutureRevision(operation);
        else if (reason.equals(EtcdError.COMPACTED.text())) checkCompacted(operation);
    }

    /** Skips serializable reads, because a member's local state may be stale. */
    private void checkFutureRevision(Operation operation) {
        if (operation.isSerializable()) return;
        long newest = revisions(operation.request()).max().orElse(0);
        long complete = Math.max(1, completed.before(operation.callNanos())); // the empty store is at 1
        if (newest <= complete) {
            report(Rule.NOT_STALE, "rejected as future although complete up to " + complete + ": " + operation);
        }
    }

    /** A range is rejected below the compacted revision, a compaction also at that revision. */
    private void checkCompacted(Operation operation) {
        long requested = compactions.before(operation.returnNanos());
        long readable = operation.request() instanceof CompactionRequest ? requested + 1 : requested;
        long oldest = revisions(operation.request()).min().orElse(Long.MAX_VALUE);
        if (oldest >= readable) {
            report(Rule.TRUE_COMPACTION, "no compaction was requested beyond " + requested + ": " + operation);
        }
    }

    /** The revisions that a request names, in both branches of a txn. */
    private static LongStream revisions(Message request) {
        return switch (request) {
            case RangeRequest range -> LongStream.of(range.getRevision()).filter(revision -> revision > 0);
            case CompactionRequest compaction -> LongStream.of(compaction.getRevision());
            case UndoRequest undo -> LongStream.of(undo.getToRevision(), undo.getUnchangedSince());
            case TxnRequest txn ->
                Stream.of(txn.getSuccessList(), txn.getFailureList())
                        .flatMap(List::stream)
                        .flatMapToLong(RevisionErrorChecker::revisionsOf);
            default -> LongStream.empty();
        };
    }

    private static LongStream revisionsOf(RequestOp op) {
        if (op.hasRequestRange()) return revisions(op.getRequestRange());
        return op.hasRequestTxn() ? revisions(op.getRequestTxn()) : LongStream.empty();
    }

    private void report(Rule rule, String evidence) {
        violations.add(new Violation(rule, evidence));
    }
}
