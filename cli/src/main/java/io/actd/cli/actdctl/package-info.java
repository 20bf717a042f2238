/**
 * {@code actdctl}: commands for running servers, with the arguments, outputs and exit codes of {@code etcdctl} 3.7
 * (spec ctl.md). {@link io.actd.cli.actdctl.Actdctl} lists the commands; each is a
 * {@link io.actd.extensions.api.tool.ClientCommand}.
 */
@NullMarked
package io.actd.cli.actdctl;

import org.jspecify.annotations.NullMarked;
