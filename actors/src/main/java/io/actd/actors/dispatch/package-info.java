/** Runs actors and other tasks on the event loops of the network, which saves thread switches (ADR 10). */
@NullMarked
package io.actd.actors.dispatch;

import org.jspecify.annotations.NullMarked;
