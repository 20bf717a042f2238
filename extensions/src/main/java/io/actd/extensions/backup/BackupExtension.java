package io.actd.extensions.backup;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.AppliedLog;
import java.util.concurrent.CompletableFuture;

/** Serves {@link ReadLog}. */
public final class BackupExtension implements Extension {
    @Override
    public void setUp(MemberSetup setup) {
        var log = new CompletableFuture<LogPages>();
        setup.onOpened(member -> log.complete(new LogPages(
                new AppliedLog(member.system()),
                member.api().disk().incarnation().id())));
        var publisher = setup.eventPublisher();
        setup.addMethod(
                RpcMethod.of(ExtensionGrpc.getReadLogMethod(), request -> new ReadLog(request, log::join, publisher))
                        .at("/v3/actd/log"));
    }
}
