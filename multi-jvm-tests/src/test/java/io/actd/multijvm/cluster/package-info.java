/**
 * A cluster of real processes, and the faults that tests inject into it.
 *
 * <pre>
 *   member m1 ── dials ──▶ TcpProxy of m2 ── Link m1→m2, Link m2→m1 ──▶ m2, where it really listens
 * </pre>
 *
 * <p>In a test with partitions, each member advertises the port of its own proxy, so every byte between two members
 * passes through a proxy. The proxy looks up in the kernel's socket table which member has connected. A test can
 * therefore block each direction between any two members, although a member has only one advertised address.
 */
@NullMarked
package io.actd.multijvm.cluster;

import org.jspecify.annotations.NullMarked;
