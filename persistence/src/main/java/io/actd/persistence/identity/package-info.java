/** The identity of a disk, and the cluster incarnation whose WAL it holds (ADR 8). */
@NullMarked
package io.actd.persistence.identity;

import org.jspecify.annotations.NullMarked;
