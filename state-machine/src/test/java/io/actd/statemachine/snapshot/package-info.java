@NullMarked
package io.actd.statemachine.snapshot;

import org.jspecify.annotations.NullMarked;
