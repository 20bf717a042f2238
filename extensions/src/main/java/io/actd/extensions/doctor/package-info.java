/**
 * Tells an operator the state of the cluster and what is wrong with it, even if there is no quorum.
 *
 * <p>{@link io.actd.extensions.doctor.ClusterStatus} lists the members. {@link io.actd.extensions.doctor.Diagnose} adds
 * the reports from the timeline, and passes everything to a {@link io.actd.extensions.doctor.Diagnosis}, which runs the
 * checks without any I/O. {@code Checkups} repeats that for the metrics.
 */
@NullMarked
package io.actd.extensions.doctor;

import org.jspecify.annotations.NullMarked;
