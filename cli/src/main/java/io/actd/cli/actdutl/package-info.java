/**
 * {@code actdutl}: commands on snapshots and on the files of stopped members.
 *
 * <pre>
 *   snapshot restore   snapshot of etcd or actd ──▶ data directory of a new cluster
 *   backup restore     snapshot and changes     ──▶ the same, at any point in time
 *   salvage            damaged data directory   ──▶ the same, without what is lost
 *   import             data directory of etcd   ──▶ of actd      the member keeps its id
 *   export             data directory of actd   ──▶ of etcd      the same
 * </pre>
 *
 * Each command copies a store record by record, and writes a WAL that continues after it
 * ({@link io.actd.extensions.api.restore.DataDirBuilder}).
 */
@NullMarked
package io.actd.cli.actdutl;

import org.jspecify.annotations.NullMarked;
