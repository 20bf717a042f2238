@NullMarked
package io.actd.testkit.check;

import org.jspecify.annotations.NullMarked;
