package io.actd.extensions;

import io.actd.extensions.api.Extension;
import io.actd.extensions.audit.AuditExtension;
import io.actd.extensions.backup.BackupExtension;
import io.actd.extensions.console.ConsoleExtension;
import io.actd.extensions.doctor.DoctorExtension;
import io.actd.extensions.inspection.InspectionExtension;
import io.actd.extensions.logout.LogoutExtension;
import io.actd.extensions.managed.ManagedExtension;
import io.actd.extensions.oidc.OidcExtension;
import io.actd.extensions.plainhttp.PlainHttpExtension;
import io.actd.extensions.quota.QuotaExtension;
import io.actd.extensions.registry.RegistryExtension;
import io.actd.extensions.requestid.RequestIdExtension;
import io.actd.extensions.rootuser.RootUserExtension;
import io.actd.extensions.standby.StandbyExtension;
import io.actd.extensions.timeline.TimelineExtension;
import io.actd.extensions.timetravel.TimeTravelExtension;
import io.actd.statemachine.StateExtension;
import java.util.List;

/** The features that actd has beyond etcd. To remove one, delete its line here and its folder. */
public final class Extensions {
    /** The extensions, in the order in which their listeners and apply steps run. */
    public static final List<Extension> ALL = List.of(
            // These have replicated state. Quotas must precede request IDs, whose limit they set.
            new StandbyExtension(),
            new QuotaExtension(),
            new RequestIdExtension(),
            new TimeTravelExtension(),
            new ManagedExtension(),

            // These observe the member and its calls.
            new TimelineExtension(),
            new AuditExtension(),
            new RootUserExtension(),
            new OidcExtension(),

            // These only serve clients.
            new BackupExtension(),
            new DoctorExtension(),
            new InspectionExtension(),
            new LogoutExtension(),
            new RegistryExtension(),
            new PlainHttpExtension(),
            new ConsoleExtension());

    private Extensions() {}

    /** Returns what all extensions add to the replicated state, for the tools that open a store without a member. */
    public static List<StateExtension> state() {
        return ALL.stream().flatMap(extension -> extension.state().stream()).toList();
    }
}
