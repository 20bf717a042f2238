package io.actd.extensions.timetravel;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.revision.WriteListener;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.UndoRequest;
import io.actd.requests.Caller;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.StateExtension;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code RevisionAt}, {@code Changes}, {@code Undo} and {@code CheckProtected}, and provides
 * {@link UndoableDeletes}.
 */
public final class TimeTravelExtension implements Extension, StateExtension {
    static final Bucket BUCKET = Bucket.EXTENSION_13;

    @Override
    public NamedBucket bucket() {
        return new NamedBucket(
                BUCKET,
                "revision_times",
                NamedBucket.Content.DATA,
                "the times of revisions: history can be read only by revision");
    }

    @Override
    public Table load(Source source) {
        var store = source.state().store();
        return RevisionTimes.load(source.backend(), store.revision(), store.compactedRevision());
    }

    @Override
    public WriteListener newWriteListener() {
        return new MassDeletes();
    }

    @Override
    public @Nullable Command decode(InternalRaftRequest entry) {
        return entry.hasUndo() ? new Undo(entry.getUndo()) : null;
    }

    @Override
    public void setUp(MemberSetup setup) {
        setup.addMethod(RpcMethod.of(ExtensionGrpc.getRevisionAtMethod(), RevisionAt::new));
        setup.addMethod(RpcMethod.of(ExtensionGrpc.getChangesMethod(), Changes::new));
        setup.addMethod(RpcMethod.forCaller(ExtensionGrpc.getUndoMethod(), TimeTravelExtension::undo));
        setup.addMethod(RpcMethod.of(ExtensionGrpc.getCheckProtectedMethod(), CheckProtected::new));
        setup.provide(UndoableDeletes.class, new UndoableDeletes());
    }

    private static Operation undo(UndoRequest request, Caller caller) {
        return request.getDryRun() ? new UndoPreview(request, caller.deadlineNanos()) : new Undo(request);
    }
}
