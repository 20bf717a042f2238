@NullMarked
package io.actd.statemachine.testkit;

import org.jspecify.annotations.NullMarked;
