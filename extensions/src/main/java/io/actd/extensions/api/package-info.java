/** What an extension may use to add itself to a member. {@code docs/design/internals/extensions.md} explains it. */
@NullMarked
package io.actd.extensions.api;

import org.jspecify.annotations.NullMarked;
