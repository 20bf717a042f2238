/** Records the answers clients got and checks them against the order that the revisions claim. */
@NullMarked
package io.actd.testkit.check;

import org.jspecify.annotations.NullMarked;
