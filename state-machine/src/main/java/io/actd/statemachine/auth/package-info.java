/** Users, roles, permissions and simple tokens (spec auth.md). */
@NullMarked
package io.actd.statemachine.auth;

import org.jspecify.annotations.NullMarked;
