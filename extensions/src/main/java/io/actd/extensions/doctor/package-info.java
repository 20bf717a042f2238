/**
 * Tells an operator the state of the cluster and what is wrong with it, even if there is no quorum.
 *
 * <p>{@link io.actd.extensions.doctor.ClusterStatus} lists the members. {@link io.actd.extensions.doctor.Diagnose} adds
 * the reports from the timeline, and passes everything to a {@link io.actd.extensions.doctor.Diagnosis}, which runs the
 * checks without any I/O. {@code Checkups} repeats that for the metrics.
 */
@NullMarked
@UsesInternals({Login.class, SimpleTokens.class, StoreRepairer.class, TokenProvider.class, TransferReason.class})
package io.actd.extensions.doctor;

import io.actd.actors.corruption.StoreRepairer;
import io.actd.actors.api.TransferReason;
import io.actd.statemachine.auth.SimpleTokens;
import io.actd.requests.auth.Login;
import io.actd.requests.TokenProvider;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
