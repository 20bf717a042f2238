/** The identity of a disk, and the history of the cluster whose log it holds (ADR 8). */
@NullMarked
package io.actd.persistence.identity;

import org.jspecify.annotations.NullMarked;
