/**
 * Managed membership: with {@code --voters}, processes join by themselves, and the leader decides which of them vote.
 * The others are replicas (ADR 20). The package has three parts, each behind one interface of the core:
 *
 * <ul>
 *   <li>{@code ManagedMode} gives the start protocol its rules for bootstrapping, joining and recording peer URLs.
 *   <li>{@code ManagedTable} is the replicated state, and accepts or rejects each conf change of this package.
 *   <li>{@code ManagedController} starts the actors. On the leader, they decide the next change like this:
 * </ul>
 *
 * <pre>
 *   Raft responses ─┐
 *   member statuses ├─▶ MemberTracker ─▶ ClusterView ─▶ MembershipPolicy ─▶ MembershipManager ─▶ log
 *   Pekko Cluster ──┘
 * </pre>
 */
@NullMarked
@UsesInternals({
    AutomaticChange.class,
    ClusterChange.class,
    ClusterCommands.class,
    ClusterDescription.class,
    ClusterInfoService.class,
    CommandPayload.class,
    ConfChangeRules.class,
    DuplicateBootstrapDetector.class,
    Incarnation.class,
    InternalCommand.class,
    JoinRules.class,
    Joining.class,
    LocalMember.class,
    MemberChange.class,
    MemberConfig.class,
    MemberIds.class,
    MemberList.class,
    MemberRemovedException.class,
    Membership.class,
    MembershipController.class,
    MembershipMode.class,
    PeerIncarnations.class,
    ReadApi.class,
    ResponseCallback.class,
    RunningRules.class,
    StartContext.class,
    StartProtocol.class,
    StatusExchange.class
})
package io.actd.extensions.managed;

import io.actd.actors.bootstrap.MembershipMode;
import io.actd.actors.bootstrap.ClusterInfoService;
import io.actd.actors.bootstrap.LocalMember;
import io.actd.actors.bootstrap.DuplicateBootstrapDetector;
import io.actd.statemachine.cluster.ConfChangeRules;
import io.actd.actors.api.ReadApi;
import io.actd.statemachine.CommandPayload;
import io.actd.actors.cluster.StatusExchange;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.api.MemberChange;
import io.actd.actors.member.MembershipController;
import io.actd.actors.member.MemberConfig;
import io.actd.raft.Membership;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.bootstrap.RunningRules;
import io.actd.persistence.identity.Incarnation;
import io.actd.actors.bootstrap.StartProtocol;
import io.actd.actors.bootstrap.StartContext;
import io.actd.actors.bootstrap.PeerIncarnations;
import io.actd.actors.bootstrap.Joining;
import io.actd.actors.bootstrap.JoinRules;
import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.statemachine.operation.InternalCommand;
import io.actd.statemachine.cluster.ClusterCommands;
import io.actd.statemachine.cluster.MemberList;
import io.actd.requests.cluster.ClusterChange;
import io.actd.statemachine.cluster.AutomaticChange;
import io.actd.persistence.identity.MemberIds;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
