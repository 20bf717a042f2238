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
@UsesInternals({
    AuthTable.class,
    Authenticate.class,
    Backend.class,
    BackendClosedException.class,
    BackendFactory.class,
    BoltFile.class,
    Channels.class,
    Compact.class,
    DeleteRange.class,
    Disk.class,
    DiskIdentity.class,
    DiskSpace.class,
    HealthRead.class,
    Incarnation.class,
    InternalCommand.class,
    KeyValueDecoder.class,
    LeaseKeepAlive.class,
    LeaseQuery.class,
    LeaseRevoke.class,
    LogMemory.class,
    MemberConfig.class,
    PhysicalCompact.class,
    ResponseCallback.class,
    RevisionEvents.class,
    RevisionJumps.class,
    RevisionKeys.class,
    RevisionRecords.class,
    Sockets.class,
    SplitBackend.class,
    StatusReport.class,
    StorageEngine.class,
    StoreBuilder.class,
    StoreDirectories.class,
    UncheckedIo.class,
    Wal.class,
    WalTail.class
})
package io.actd.extensions.standby;

import io.actd.grpc.client.Channels;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.bbolt.BoltFile;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.statemachine.lease.LeaseRevoke;
import io.actd.statemachine.kv.DeleteRange;
import io.actd.statemachine.kv.Compact;
import io.actd.requests.lease.LeaseQuery;
import io.actd.requests.lease.LeaseKeepAlive;
import io.actd.requests.maintenance.PhysicalCompact;
import io.actd.requests.cluster.StatusReport;
import io.actd.requests.auth.Authenticate;
import io.actd.persistence.environment.DiskSpace;
import io.actd.statemachine.auth.AuthTable;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.grpc.client.Sockets;
import io.actd.actors.api.LogMemory;
import io.actd.statemachine.snapshot.StoreDirectories;
import io.actd.statemachine.restore.WalTail;
import io.actd.statemachine.restore.StoreBuilder;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.environment.UncheckedIo;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.requests.maintenance.HealthRead;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.backend.Backend;
import io.actd.actors.api.ResponseCallback;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.Incarnation;
import io.actd.statemachine.operation.InternalCommand;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
