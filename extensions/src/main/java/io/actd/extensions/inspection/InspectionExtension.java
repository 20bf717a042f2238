package io.actd.extensions.inspection;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.requests.RpcMethod;
import java.util.concurrent.Semaphore;

/** Serves {@code Search}, {@code Decode} and {@code LeaseList}. */
public final class InspectionExtension implements Extension {
    @Override
    public void setUp(MemberSetup setup) {
        var flags = setup.flags();
        // The keys of service instances look like the waiters of a lock, so the list has to know where they are.
        var servicePrefix = ByteString.copyFromUtf8(
                flags.isDeclared("service-prefix") ? flags.text("service-prefix") : "/services/");
        var permits = new Semaphore(LeaseList.MAX_PERMITS);
        setup.addMethod(RpcMethod.of(ExtensionGrpc.getSearchMethod(), Search::new));
        setup.addMethod(RpcMethod.of(ExtensionGrpc.getDecodeMethod(), Decode::new));
        setup.addMethod(RpcMethod.of(
                        ExtensionGrpc.getLeaseListMethod(), request -> new LeaseList(request, servicePrefix, permits))
                .at("/v3/actd/leases"));
    }
}
