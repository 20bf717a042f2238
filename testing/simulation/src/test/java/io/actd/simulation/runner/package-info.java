@NullMarked
package io.actd.simulation.runner;

import org.jspecify.annotations.NullMarked;
