@NullMarked
package io.actd.simulation.scheduler;

import org.jspecify.annotations.NullMarked;
