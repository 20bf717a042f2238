package io.actd.extensions.logout;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.requests.RpcMethod;

/** Serves {@code Logout}. */
public final class LogoutExtension implements Extension {
    @Override
    public void setUp(MemberSetup setup) {
        setup.addMethod(RpcMethod.of(ExtensionGrpc.getLogoutMethod(), Logout::new));
    }
}
