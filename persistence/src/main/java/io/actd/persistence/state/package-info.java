/**
 * The replicated state machine: executes committed commands against the key-values, leases, alarms, members and users.
 */
@NullMarked
package io.actd.persistence.state;

import org.jspecify.annotations.NullMarked;
