/**
 * Makes a cluster the standby of a running etcd or actd, which is its <i>source</i> (ADR 29).
 *
 * <pre>
 *   source ── snapshot ──► Seeder ─────┐
 *          ── watch ─────► Replicator ─┤
 *          ── polls ─────► Poller ─────┼─► UpdateProposer ─► log ─► Update ─► store, StandbyTable
 *          ── hashes ────► Verifier ───┤
 *          ◄─ fence ────── Takeover ───┘
 * </pre>
 *
 * <p>{@code StandbyTasks} runs the first four on the leader. A takeover runs on the member that the operator has
 * called. On every member, {@code SourceRevision} measures the lag, and {@code StandbyAdmission} refuses writes.
 */
@NullMarked
package io.actd.extensions.standby;

import org.jspecify.annotations.NullMarked;
