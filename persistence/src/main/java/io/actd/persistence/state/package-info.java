/** Applied state: executes committed commands against the store, leases, alarms and members. */
@NullMarked
package io.actd.persistence.state;

import org.jspecify.annotations.NullMarked;
