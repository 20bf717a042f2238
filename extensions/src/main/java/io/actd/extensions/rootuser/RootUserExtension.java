package io.actd.extensions.rootuser;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Throwables;
import com.google.protobuf.Message;
import io.actd.extensions.api.Extension;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.OpenedMember;
import io.actd.extensions.api.SavedText;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.Operation;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * With {@code --root-password-file}, enables authentication before the member opens its client ports, and refuses
 * clients while it is off.
 */
public final class RootUserExtension implements Extension, CallListener {
    private static final Logger log = LoggerFactory.getLogger(RootUserExtension.class);
    private static final String FLAG = "root-password-file";

    /** An attempt fails during an election, or if another member has just added the user. */
    private static final int ATTEMPTS = 5;

    @Override
    public void validate(Flags flags) {
        if (flags.isSet(FLAG)) readPassword(flags.text(FLAG));
    }

    @Override
    public void setUp(MemberSetup setup) {
        var flags = setup.flags();
        if (flags.optional(FLAG).isEmpty()) return;
        setup.addCallListener(this);
        var file = flags.text(FLAG);
        setup.addKeyFileCheck(report -> report.load("--" + FLAG, List.of(Path.of(file)), () -> readPassword(file)));
        boolean copiesUsers = flags.isDeclared("standby-of") && !flags.isDefault("standby-of");
        if (!copiesUsers) setup.onServing(member -> enableIfOff(member, readPassword(file)));
    }

    /** Authentication is off only on a standby, or if it was disabled through a member without the flag. */
    @Override
    public @Nullable CompletionStage<?> admit(RpcMethod<?> method, CallContext call) {
        boolean isRefused = AuthState.of(call.state()).enabled()
                ? call.operation().request() instanceof AuthDisableRequest
                : call.policy().priority() != Operation.Priority.STATUS;
        if (isRefused) throw new RpcException(EtcdError.AUTH_REQUIRED);
        return null;
    }

    private static String readPassword(String file) {
        checkArgument(!file.isEmpty(), "--%s is empty: name a file, or omit the flag", FLAG);
        try {
            var password = SavedText.readPassword(Path.of(file));
            checkArgument(!password.isEmpty(), "--%s names an empty file", FLAG);
            return password;
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read --" + FLAG + ": " + e, e);
        }
    }

    private static void enableIfOff(OpenedMember member, String password) throws IOException {
        for (int attempt = 1; !member.api().state().auth().enabled(); attempt++) {
            try {
                enable(member, password);
                log.info("authentication is enabled, and root has the password from --{}", FLAG);
            } catch (CompletionException e) {
                if (attempt < ATTEMPTS) continue;
                throw new IOException(
                        "cannot enable authentication: "
                                + Throwables.getRootCause(e).getMessage(),
                        e);
            }
        }
    }

    /** Replaces the password of an existing root, because anybody may have set it while authentication was off. */
    private static void enable(OpenedMember member, String password) throws IOException {
        var root = AuthState.ROOT;
        if (member.api().state().auth().user(root) == null) {
            var add = AuthUserAddRequest.newBuilder().setName(root).setPassword(password);
            call(member, AuthGrpc.getUserAddMethod(), add.build());
        } else {
            var change =
                    AuthUserChangePasswordRequest.newBuilder().setName(root).setPassword(password);
            call(member, AuthGrpc.getUserChangePasswordMethod(), change.build());
        }
        var user = member.api().state().auth().user(root);
        if (user != null && user.getOptions().getNoPassword()) {
            throw new IOException("cannot enable authentication: root has the option no_password");
        }
        var grant = AuthUserGrantRoleRequest.newBuilder().setUser(root).setRole(root);
        call(member, AuthGrpc.getUserGrantRoleMethod(), grant.build());
        call(member, AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    /** The timeout is for a member that stops meanwhile. */
    private static <Q extends Message> void call(OpenedMember member, MethodDescriptor<Q, ?> method, Q request) {
        member.processor()
                .call(RpcMethods.operationOf(method, request), 0, Message.class)
                .orTimeout(30, TimeUnit.SECONDS)
                .join();
    }
}
