/**
 * The replicated state machine: executes committed commands against the key-values, leases, alarms, members and users.
 * Each subpackage has the tables and the operations of one feature.
 */
@NullMarked
package io.actd.statemachine;

import org.jspecify.annotations.NullMarked;
