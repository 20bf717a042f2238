/**
 * The start protocol, with which a process becomes a member and finds its peers (ADR 8, ADR 22).
 *
 * <p>{@link io.actd.actors.bootstrap.StartProtocol} is a state machine without I/O.
 * {@link io.actd.actors.bootstrap.StartDriver} feeds it events and executes its effects, in a real process and in the
 * simulation alike.
 *
 * <pre>
 *   no WAL ──▶ Joining ── bootstraps or is accepted ──▶ Running ◀── WAL
 *                 │                                        │
 *                 └──── ClusterInfoRequest to each address ┴──▶ StartDriver of another process
 *                                                                 ├─ ClusterInfoService describes its cluster
 *                                                                 └─ a JoinHandler may add the sender
 * </pre>
 *
 * <p>Both states ask the {@link io.actd.actors.bootstrap.MembershipMode} where etcd's rules and those of an extension
 * differ.
 */
@NullMarked
package io.actd.actors.bootstrap;

import org.jspecify.annotations.NullMarked;
