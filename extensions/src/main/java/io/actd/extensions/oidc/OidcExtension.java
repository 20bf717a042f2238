package io.actd.extensions.oidc;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.KeyFileReport;
import io.actd.extensions.api.MemberSetup;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** With {@code --oidc-issuer}, accepts that issuer's tokens. The start of a member never waits for the issuer. */
public final class OidcExtension implements Extension, CallListener {
    private static final long RELOAD_SECONDS = 2;

    @Override
    public void validate(Flags flags) {
        OidcSettings.of(flags).ifPresent(OidcExtension::requireFiles);
    }

    private static void requireFiles(OidcSettings settings) {
        RolesFile.read(settings.rolesFile());
        try {
            if (settings.caFile() != null) IssuerClient.readAuthorities(settings.caFile());
            if (settings.issuerTokenFile() != null) IssuerClient.readToken(settings.issuerTokenFile());
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    @Override
    public void setUp(MemberSetup setup) {
        var settings = OidcSettings.of(setup.flags()).orElse(null);
        if (settings == null) return;
        var clock = setup.environment().clock();
        var reporter = new OidcReporter(setup.metrics(), clock);
        var keys = new IssuerKeys(settings, clock, reporter);
        var roles = openRoles(settings);
        setup.setExternalTokens(new OidcTokens(settings, keys, roles, clock, reporter));
        setup.addCallListener(this);
        setup.addKeyFileCheck(report -> checkFiles(settings, report));
        setUpLogin(setup, settings, reporter);

        var reloader = Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().name("oidc-roles").daemon().factory());
        setup.onOpened(member -> {
            keys.start();
            var unused = reloader.scheduleWithFixedDelay(roles::reload, 0, RELOAD_SECONDS, TimeUnit.SECONDS);
        });
        setup.onClosed(() -> {
            keys.stop();
            reloader.shutdown();
        });
    }

    private static void setUpLogin(MemberSetup setup, OidcSettings settings, OidcReporter reporter) {
        var login = settings.login();
        if (login == null) return;
        var discovery = new LoginDiscovery(settings, reporter);
        setup.addHttpHandler(processor -> new LoginPage(processor.system(), settings, login, discovery));
        setup.onOpened(member -> discovery.start());
        setup.onClosed(discovery::stop);
    }

    /** A member that reopens does not validate its flags again. */
    private static RolesFile openRoles(OidcSettings settings) {
        try {
            return new RolesFile(settings.rolesFile());
        } catch (IllegalArgumentException e) {
            throw new UncheckedIOException(e.getMessage(), new IOException(e.getMessage(), e));
        }
    }

    private static void checkFiles(OidcSettings settings, KeyFileReport report) {
        var roles = settings.rolesFile();
        report.load("--" + OidcSettings.ROLES_FILE, List.of(roles), () -> RolesFile.read(roles));
        var token = settings.issuerTokenFile();
        if (token != null) {
            report.load("--" + OidcSettings.ISSUER_TOKEN_FILE, List.of(token), () -> IssuerClient.readToken(token));
        }
        var authorities = settings.caFile();
        if (authorities != null) {
            var flag = "--" + OidcSettings.CA_FILE;
            report.load(flag, List.of(authorities), () -> IssuerClient.readAuthorities(authorities))
                    .ifPresent(bundle -> report.addAuthorities(flag, bundle, List.of()));
        }
    }

    /** Keeps the names of the issuer's users out of the store. */
    @Override
    public @Nullable CompletionStage<?> admit(RpcMethod<?> method, CallContext call) {
        if (call.operation().request() instanceof AuthUserAddRequest user
                && user.getName().startsWith(TokenVerifier.USER_PREFIX)) {
            throw new RpcException(EtcdError.EXTERNAL_USER_CONFLICT);
        }
        return null;
    }
}
