/** The web console. It consists of static files, which call the JSON gateway from the browser. */
@NullMarked
@UsesInternals({HttpResponses.class})
package io.actd.extensions.console;

import io.actd.grpc.http.HttpResponses;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
