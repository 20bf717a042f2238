/** The guardian of a member, which starts, connects and stops its actors, and implements its API. */
@NullMarked
package io.actd.actors.guardian;

import org.jspecify.annotations.NullMarked;
