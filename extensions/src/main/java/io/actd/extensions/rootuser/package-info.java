/** Authentication from the first request on, for deployments in which a cluster can start without an operator. */
@NullMarked
@UsesInternals({AuthCommand.class, HashPassword.class, UserCommands.class})
package io.actd.extensions.rootuser;

import io.actd.statemachine.auth.UserCommands;
import io.actd.statemachine.auth.AuthCommand;
import io.actd.requests.auth.HashPassword;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
