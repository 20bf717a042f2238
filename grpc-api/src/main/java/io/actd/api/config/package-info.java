/** The operator's settings for the client ports. */
@NullMarked
package io.actd.api.config;

import org.jspecify.annotations.NullMarked;
