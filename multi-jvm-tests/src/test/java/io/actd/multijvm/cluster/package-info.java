/**
 * A cluster of real processes, and the faults that fault stories inject into it.
 *
 * <pre>
 *   member m1 ── dials ──▶ PeerProxy of m2 ── Link m1→m2, Link m2→m1 ──▶ m2, where it really listens
 * </pre>
 *
 * Each member advertises the port of its own proxy, so every byte between two members passes a proxy. The proxy looks up in
 * the system's socket table which member has connected. So a test can cut each direction between each two members, although
 * a member has only one advertised address.
 */
@NullMarked
package io.actd.multijvm.cluster;

import org.jspecify.annotations.NullMarked;
