/** The NOSPACE and CORRUPT alarms (spec MT-1 to MT-8). */
@NullMarked
package io.actd.statemachine.alarm;

import org.jspecify.annotations.NullMarked;
