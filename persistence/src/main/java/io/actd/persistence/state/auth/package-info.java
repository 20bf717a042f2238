/** Users, roles, permissions and simple tokens (spec auth.md). */
@NullMarked
package io.actd.persistence.state.auth;

import org.jspecify.annotations.NullMarked;
