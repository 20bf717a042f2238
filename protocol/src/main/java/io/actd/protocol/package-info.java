/** The contracts that all modules share: errors, outcomes and versions here, generated messages in the subpackages. */
@NullMarked
package io.actd.protocol;

import org.jspecify.annotations.NullMarked;
