package io.actd.grpc.service;

import static io.actd.grpc.call.Permission.ANYBODY;
import static io.actd.grpc.call.Permission.CHECKED_LATER;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.actors.api.ProposalApi;
import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.auth.AuthConfig;
import io.actd.grpc.auth.JwtClaims;
import io.actd.grpc.auth.JwtTokenProvider;
import io.actd.grpc.auth.PasswordHasher;
import io.actd.grpc.auth.TokenProvider;
import io.actd.grpc.call.Requires;
import io.actd.grpc.call.UnaryCall;
import io.actd.persistence.state.AuthChecks;
import io.actd.persistence.state.AuthInfo;
import io.actd.persistence.state.AuthState;
import io.actd.persistence.state.Command;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.Auth;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthDisableResponse;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthEnableResponse;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleAddResponse;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleDeleteResponse;
import io.actd.protocol.api.AuthRoleGetRequest;
import io.actd.protocol.api.AuthRoleGetResponse;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionResponse;
import io.actd.protocol.api.AuthRoleListRequest;
import io.actd.protocol.api.AuthRoleListResponse;
import io.actd.protocol.api.AuthRoleRevokePermissionRequest;
import io.actd.protocol.api.AuthRoleRevokePermissionResponse;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthStatusResponse;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserAddResponse;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.AuthUserChangePasswordResponse;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.AuthUserDeleteResponse;
import io.actd.protocol.api.AuthUserGetRequest;
import io.actd.protocol.api.AuthUserGetResponse;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserGrantRoleResponse;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.AuthUserListResponse;
import io.actd.protocol.api.AuthUserRevokeRoleRequest;
import io.actd.protocol.api.AuthUserRevokeRoleResponse;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.AuthenticateResponse;
import io.actd.protocol.api.InternalAuthenticateRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.auth.Permission;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** {@code etcdserverpb.Auth} (spec auth.md). Changes go through the log; reads do not. */
public final class AuthService implements Auth {
    /** The permission of the {@code root} role, regardless of what it was granted (spec A-12). */
    private static final Permission ROOT_PERMISSION = Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setRangeEnd(ByteString.copyFrom(new byte[1]))
            .build();

    private static final String LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    private static final int TOKEN_LETTERS = 16;

    /** Bounds the retries of a login during whose password check the auth store changed. */
    private static final int LOGIN_ATTEMPTS = 5;

    private final ReadApi member;
    private final ProposalApi proposals;
    private final Proposer proposer;
    private final AccessControl access;
    private final PasswordHasher passwords;
    private final TokenProvider tokens;
    private final SecureRandom random = new SecureRandom();

    /**
     * @param config selects the token type and the bcrypt cost
     */
    public AuthService(
            ReadApi member, ProposalApi proposals, Proposer proposer, AccessControl access, AuthConfig config) {
        this.member = member;
        this.proposals = proposals;
        this.proposer = proposer;
        this.access = access;
        this.passwords = new PasswordHasher(config.bcryptCost());
        this.tokens = config.tokens();
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthEnableResponse> authEnable(AuthEnableRequest request) {
        return change(command -> command.setAuthEnable(request));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthDisableResponse> authDisable(AuthDisableRequest request) {
        return change(command -> command.setAuthDisable(request));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthUserDeleteResponse> userDelete(AuthUserDeleteRequest request) {
        return change(command -> command.setAuthUserDelete(request));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthUserGrantRoleResponse> userGrantRole(AuthUserGrantRoleRequest request) {
        return change(command -> command.setAuthUserGrantRole(request));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthUserRevokeRoleResponse> userRevokeRole(AuthUserRevokeRoleRequest request) {
        return change(command -> command.setAuthUserRevokeRole(request));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthRoleAddResponse> roleAdd(AuthRoleAddRequest request) {
        return change(command -> command.setAuthRoleAdd(request));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthRoleDeleteResponse> roleDelete(AuthRoleDeleteRequest request) {
        return change(command -> command.setAuthRoleDelete(request));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthRoleGrantPermissionResponse> roleGrantPermission(
            AuthRoleGrantPermissionRequest request) {
        return change(command -> command.setAuthRoleGrantPermission(request));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthRoleRevokePermissionResponse> roleRevokePermission(
            AuthRoleRevokePermissionRequest request) {
        return change(command -> command.setAuthRoleRevokePermission(request));
    }

    @Override
    @Requires(ANYBODY)
    public CompletionStage<AuthenticateResponse> authenticate(AuthenticateRequest request) {
        var call = UnaryCall.current();
        login(request, call, 1);
        return call.response();
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthStatusResponse> authStatus(AuthStatusRequest request) {
        return read(checks -> null, this::status);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthUserGetResponse> userGet(AuthUserGetRequest request) {
        return read(checks -> checks.checkUserAccess(request.getName()), auth -> user(request, auth));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthUserListResponse> userList(AuthUserListRequest request) {
        return read(AuthChecks::requireRoot, this::users);
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthRoleGetResponse> roleGet(AuthRoleGetRequest request) {
        return read(checks -> checks.checkRoleAccess(request.getRole()), auth -> role(request, auth));
    }

    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthRoleListResponse> roleList(AuthRoleListRequest request) {
        return read(AuthChecks::requireRoot, this::roles);
    }

    /** Sends a request through the log. */
    private <R extends Message> CompletionStage<R> change(Consumer<InternalRaftRequest.Builder> command) {
        var call = UnaryCall.current();
        propose(call, command);
        return call.response();
    }

    /** Reads the applied state, linearizably. */
    private <R extends Message> CompletionStage<R> read(
            AccessControl.Check check, Function<AuthState, Outcome> response) {
        var call = UnaryCall.current();
        replicatedRead(new StateRead(
                call,
                () -> access.read(
                        call.caller(),
                        check,
                        () -> response.apply(member.state().auth()))));
        return call.response();
    }

    private void propose(UnaryCall call, Consumer<InternalRaftRequest.Builder> command) {
        proposer.whenAllowed(Feature.EXTENSIONS, call, () -> {
            var request = proposer.command();
            command.accept(request);
            proposer.propose(request.build(), call);
        });
    }

    /** Spec A-6. Only the hash is replicated, and only callers that may add users can make this member compute one. */
    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthUserAddResponse> userAdd(AuthUserAddRequest request) {
        var call = UnaryCall.current();
        var hashed = request.toBuilder().clearPassword();
        if (request.getOptions().getNoPassword()) propose(call, command -> command.setAuthUserAdd(hashed));
        else
            hash(
                    request.getPassword(),
                    call,
                    hash -> propose(call, command -> command.setAuthUserAdd(hashed.setHashedPassword(hash))));
        return call.response();
    }

    /** Spec A-7. If the request has no password, its hashed password is used. */
    @Override
    @Requires(CHECKED_LATER)
    public CompletionStage<AuthUserChangePasswordResponse> userChangePassword(AuthUserChangePasswordRequest request) {
        var call = UnaryCall.current();
        var hashed = request.toBuilder().clearPassword();
        if (request.getPassword().isEmpty()) propose(call, command -> command.setAuthUserChangePassword(hashed));
        else
            hash(
                    request.getPassword(),
                    call,
                    hash -> propose(
                            call, command -> command.setAuthUserChangePassword(hashed.setHashedPassword(hash))));
        return call.response();
    }

    private void replicatedRead(ReadTask read) {
        member.linearizableRead(new ReplicatedRead(member, read));
    }

    private void hash(String password, UnaryCall call, Consumer<String> then) {
        replicatedRead(new LinearizableRead(member, call, () -> {
            if (access.rejectIfDenied(call, AuthChecks::requireRoot)) return;
            if (PasswordHasher.isTooLong(password)) call.reject(EtcdError.PASSWORD_TOO_LONG);
            else
                passwords.run(
                        call,
                        () -> then.accept(Base64.getEncoder()
                                .encodeToString(passwords.hash(password).getBytes(StandardCharsets.US_ASCII))));
        }));
    }

    /** Spec A-22. */
    private void login(AuthenticateRequest request, UnaryCall call, int attempt) {
        member.linearizableRead(new LinearizableRead(member, call, () -> {
            var auth = member.state().auth();
            var user = auth.user(request.getName());
            if (!auth.enabled()) call.reject(EtcdError.AUTH_NOT_ENABLED);
            else if (user == null) call.reject(EtcdError.AUTH_FAILED);
            else if (user.getOptions().getNoPassword()) call.reject(EtcdError.NO_PASSWORD_USER);
            else {
                passwords.run(call, () -> {
                    if (PasswordHasher.matches(
                            request.getPassword(), user.getPassword().toStringUtf8())) {
                        issueToken(request, auth, call, attempt);
                    } else {
                        call.reject(EtcdError.AUTH_FAILED);
                    }
                });
            }
        }));
    }

    /**
     * Issues a token. The password was checked in that state; if the auth store has changed since, the login is
     * retried.
     */
    private void issueToken(AuthenticateRequest request, AuthState auth, UnaryCall call, int attempt) {
        long authRevision = auth.revision();
        switch (tokens) {
            case TokenProvider.Simple simple -> proposeSimpleToken(request, authRevision, call, attempt);
            case JwtTokenProvider jwt -> {
                var claims =
                        new JwtClaims(new AuthInfo(request.getName(), authRevision), auth.digest(request.getName()));
                boolean changed = member.state().auth().revision() != authRevision;
                if (changed && attempt < LOGIN_ATTEMPTS) login(request, call, attempt + 1);
                else if (jwt.canIssue()) call.ok(token(jwt.issue(claims)));
                else call.reject(EtcdError.VERIFY_ONLY_KEY);
            }
            case TokenProvider.None none -> call.reject(EtcdError.AUTH_FAILED);
        }
    }

    private AuthenticateResponse token(String token) {
        return AuthenticateResponse.newBuilder()
                .setHeader(header())
                .setToken(token)
                .build();
    }

    /** A simple token goes through the log, because all members must know it. */
    private void proposeSimpleToken(AuthenticateRequest request, long authRevision, UnaryCall call, int attempt) {
        var command = proposer.command();
        command.getHeaderBuilder().setAuthRevision(authRevision);
        command.setAuthenticate(InternalAuthenticateRequest.newBuilder()
                .setName(request.getName())
                .setSimpleToken(randomToken()));
        proposals.propose(Command.of(command.build()), outcome -> {
            boolean changed = outcome instanceof Outcome.Failure rejected
                    && (rejected.error() == EtcdError.AUTH_OLD_REVISION
                            || rejected.error() == EtcdError.LEADER_CHANGED);
            if (changed && attempt < LOGIN_ATTEMPTS) login(request, call, attempt + 1);
            else call.complete(outcome);
        });
    }

    private String randomToken() {
        return random.ints(TOKEN_LETTERS, 0, LETTERS.length())
                .mapToObj(i -> LETTERS.substring(i, i + 1))
                .collect(Collectors.joining());
    }

    private Outcome status(AuthState auth) {
        return Outcome.success(AuthStatusResponse.newBuilder()
                .setHeader(header())
                .setEnabled(auth.enabled())
                .setAuthRevision(auth.revision())
                .build());
    }

    private Outcome user(AuthUserGetRequest request, AuthState auth) {
        var user = auth.user(request.getName());
        if (user == null) return Outcome.failure(EtcdError.USER_NOT_FOUND);
        return Outcome.success(AuthUserGetResponse.newBuilder()
                .setHeader(header())
                .addAllRoles(user.getRolesList())
                .build());
    }

    private Outcome users(AuthState auth) {
        return Outcome.success(AuthUserListResponse.newBuilder()
                .setHeader(header())
                .addAllUsers(auth.userNames())
                .build());
    }

    private Outcome role(AuthRoleGetRequest request, AuthState auth) {
        var role = auth.role(request.getRole());
        if (role == null) return Outcome.failure(EtcdError.ROLE_NOT_FOUND);
        var permissions =
                request.getRole().equals(AuthState.ROOT) ? List.of(ROOT_PERMISSION) : role.getKeyPermissionList();
        return Outcome.success(AuthRoleGetResponse.newBuilder()
                .setHeader(header())
                .addAllPerm(permissions)
                .build());
    }

    private Outcome roles(AuthState auth) {
        return Outcome.success(AuthRoleListResponse.newBuilder()
                .setHeader(header())
                .addAllRoles(auth.roleNames())
                .build());
    }

    private ResponseHeader header() {
        return member.header(member.state().store().revision());
    }
}
