package io.actd.extensions.managed;

import com.google.protobuf.Message;
import io.actd.extensions.api.AutoJoin;
import io.actd.extensions.api.Extension;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.MemberSetup;
import io.actd.extensions.api.Url;
import io.actd.persistence.backend.Bucket;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.requests.Procedure;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.StateExtension;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.operation.Command;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets the leader manage the membership if the members run with {@code --voters}. */
public final class ManagedExtension implements Extension, StateExtension {
    static final Bucket BUCKET = Bucket.EXTENSION_14;

    private static final Logger log = LoggerFactory.getLogger(ManagedExtension.class);

    private final Supplier<List<Url>> discovered;

    /** Creates the extension for members that find each other only by their flags. */
    public ManagedExtension() {
        this(List::of);
    }

    /**
     * Creates the extension for one member whose host knows further addresses.
     *
     * @param discovered returns peer URLs in addition to {@code --discovery-peer-urls}; called repeatedly, on any
     *     thread
     */
    public ManagedExtension(Supplier<List<Url>> discovered) {
        this.discovered = discovered;
    }

    @Override
    public NamedBucket bucket() {
        return new NamedBucket(
                BUCKET,
                "managed_membership",
                NamedBucket.Content.MEMBERSHIP,
                "managed membership: members are added and removed by hand");
    }

    @Override
    public Table load(Source source) {
        var cluster = ClusterTable.of(source.state());
        var table = new ManagedTable(source.backend(), cluster);
        cluster.setRules(table);
        return table;
    }

    @Override
    public @Nullable Command decode(InternalRaftRequest entry) {
        return switch (entry.getCommandCase()) {
            case MEMBERSHIP_SET -> new ManagedCommands.Configure(entry.getMembershipSet(), entry.getUnixMillis());
            case MEMBER_DRAIN -> new ManagedCommands.Drain(entry.getMemberDrain(), entry.getUnixMillis());
            case MANAGED_UPDATE -> new ManagedCommands.Update(entry.getManagedUpdate(), entry.getUnixMillis());
            default -> null;
        };
    }

    @Override
    public Map<String, String> defaults(Flags flags) {
        return ManagedFlags.isEnabled(flags) ? ManagedFlags.defaults(flags) : Map.of();
    }

    @Override
    public Optional<AutoJoin> autoJoin(Flags flags) {
        return ManagedFlags.mode(flags, discovered);
    }

    @Override
    public void validate(Flags flags) {
        ManagedFlags.mode(flags, discovered);
    }

    @Override
    public void setUp(MemberSetup setup) {
        addMethods(setup);
        var settings = ManagedFlags.isEnabled(setup.flags()) ? ManagedFlags.settings(setup.flags()) : null;
        var meters = new ManagedMeters(setup.metrics());
        Consumer<MembershipEvent> count = meters::count;
        setup.setMembershipController(new ManagedController(settings, count.andThen(setup.eventPublisher())));
        setup.onOpened(member -> meters.bind(member.api()));
        if (settings != null) {
            setup.onServing(member ->
                    warnIfOverridden(settings, ManagedTable.of(member.api()).get()));
        }
    }

    private static void addMethods(MemberSetup setup) {
        setup.addMethod(RpcMethod.of(
                        ExtensionGrpc.getMembershipSetMethod(), request -> new ManagedCommands.Configure(request, 0))
                .at("/v3/actd/membership/set"));
        setup.addMethod(
                RpcMethod.of(ExtensionGrpc.getMemberDrainMethod(), request -> new ManagedCommands.Drain(request, 0))
                        .at("/v3/actd/member/drain"));
        setup.addMethod(guarded(ClusterGrpc.getMemberAddMethod()));
        setup.addMethod(guarded(ClusterGrpc.getMemberPromoteMethod()));
        setup.addMethod(guarded(ClusterGrpc.getMemberRemoveMethod()));
    }

    private static <Q extends Message> RpcMethod<Q> guarded(MethodDescriptor<Q, ?> method) {
        return RpcMethod.of(method, request -> new OperatorChange((Procedure) RpcMethods.operationOf(method, request)));
    }

    /** Warns if the cluster's settings are not those of the flags. */
    private static void warnIfOverridden(MembershipSettings flags, ManagedMembership cluster) {
        var current = cluster.getSettings().toBuilder().clearPaused();
        if (current.getLeaderZone().isEmpty()) current.clearLeaderZone();
        if (!cluster.hasSettings() || current.build().equals(flags)) return;
        log.atWarn()
                .addKeyValue("flags", ManagedCommands.describe(flags))
                .addKeyValue("cluster", ManagedCommands.describe(current.build()))
                .log("the flags differ from the cluster's membership settings, which"
                        + " apply; change those with \"actdctl cluster set\"");
    }
}
