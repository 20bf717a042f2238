@NullMarked
package io.actd.simulation.soak;

import org.jspecify.annotations.NullMarked;
