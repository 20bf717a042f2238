package io.actd.extensions.registry;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.OpenedMember;
import io.actd.extensions.registry.client.LocalClient;
import io.actd.extensions.registry.dns.DnsServer;
import io.actd.extensions.registry.dns.DnsSettings;
import io.actd.extensions.registry.health.Network;
import io.actd.extensions.registry.health.ServiceChecker;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;

/**
 * Starts the DNS server if {@code --listen-dns-urls} is set, and the health checks if {@code --health-check-networks}
 * is set.
 */
public final class RegistryExtension implements Extension {
    @Override
    public void validate(Flags flags) {
        var prefix = flags.text("service-prefix");
        // Without the slash, /services would also cover /services-private/.
        if (!prefix.endsWith("/")) {
            throw new IllegalArgumentException("--service-prefix must end with a slash (set to \"" + prefix + "\")");
        }
        DnsFlags.of(flags);
        if (!checkNetworks(flags).isEmpty() && prefix.startsWith("/health/")) {
            throw new IllegalArgumentException("--service-prefix must be outside /health/, which health checks use");
        }
    }

    @Override
    public void setUp(MemberSetup setup) {
        setup.onOpened(member -> {
            var settings = DnsFlags.of(setup.flags());
            if (settings.isPresent()) startDns(settings.get(), member, setup);
        });
        var networks = checkNetworks(setup.flags());
        if (networks.isEmpty()) return;
        setup.onServing(member -> member.api()
                .watch(ServiceChecker.start(
                        LocalClient.of(member, setup),
                        setup.flags().text("service-prefix"),
                        networks,
                        setup.environment(),
                        setup.metrics())));
    }

    private static void startDns(DnsSettings settings, OpenedMember member, MemberSetup setup) throws IOException {
        var api = member.api();
        // Until the member has caught up, its store may lag. That is better than no answer only if there is no leader.
        BooleanSupplier serving = () -> api.serviceError() == null
                && (api.serviceStatus().caughtUp()
                        || (member.restarted() && !api.status().hasLeader()));
        var dns = new DnsServer(
                settings,
                DnsFlags.nameServer(member.clientUrls()),
                LocalClient.of(member, setup),
                setup.environment(),
                serving,
                setup.metrics());
        CoordinatedShutdown.get(member.system()).addTask(CoordinatedShutdown.PhaseServiceStop(), "dns", () -> dns.stop()
                .thenApply(stopped -> Done.getInstance()));
        // After a failure, the actor system may terminate without running that phase.
        member.system().classicSystem().registerOnTermination((Runnable)
                () -> dns.stop().join());
    }

    private static List<Network> checkNetworks(Flags flags) {
        return flags.list("health-check-networks").stream()
                .map(cidr -> {
                    try {
                        return Network.parse(cidr);
                    } catch (IllegalArgumentException e) {
                        throw new IllegalArgumentException(
                                "--health-check-networks: \"" + cidr + "\" is not a network such as 10.0.0.0/8", e);
                    }
                })
                .toList();
    }
}
