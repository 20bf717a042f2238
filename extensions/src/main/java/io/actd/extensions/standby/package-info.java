/**
 * Makes a cluster the standby of a running etcd or actd, which is its <i>source</i> (ADR 29).
 *
 * <pre>
 *   source ── snapshot ──► Seeder ─────┐
 *          ── watches ───► Replicator ─┤
 *          ── polls ─────► Poller ─────┼─► UpdateProposer ─► log ─► Update ─► store, StandbyTable
 *          ── hashes ────► Verifier ───┤
 *          ◄─ fence ────── Takeover ───┘
 *          ◄─ writes ───── ForwardedCall ◄── StandbyAdmission ◄── clients
 * </pre>
 *
 * <p>Start at the actor {@code Standby}, which has one behavior for each phase. On the leader it runs each of the first
 * five as a {@code StandbyTask}. An {@code OperatorCommand} runs on the member that the operator has called. On every
 * member, {@code SourceRevision} measures the lag, and {@code StandbyAdmission} forwards or refuses writes.
 *
 * <p>The standby never allows what its source denies. {@code UserBarrier} holds revisions back until their users are
 * copied, {@code ForwardedUsers} has the source judge each forwarded call, and {@code PortGuard} requires ports as safe
 * as the source's.
 *
 * <p>This package has no threads or sockets, so the simulation runs it. They are behind the interface
 * {@code SourceTransport}.
 */
@NullMarked
package io.actd.extensions.standby;

import org.jspecify.annotations.NullMarked;
