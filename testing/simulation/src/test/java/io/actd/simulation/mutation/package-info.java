@NullMarked
package io.actd.simulation.mutation;

import org.jspecify.annotations.NullMarked;
