/**
 * HTTP/1 for the client port (ADR 12). This package serves the short calls of the JSON gateway. At the first other request or response,
 * it gives the connection to pekko-http's server. So pekko-http judges all unusual and malformed input.
 */
@NullMarked
package io.actd.api.http1;

import org.jspecify.annotations.NullMarked;
