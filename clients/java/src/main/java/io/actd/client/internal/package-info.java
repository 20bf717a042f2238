/** Shared by the client, the recipes and the Pekko modules. Not for applications: it may change in any release. */
@NullMarked
package io.actd.client.internal;

import org.jspecify.annotations.NullMarked;
