/** The web console. It consists of static files, which call the JSON gateway from the browser. */
@NullMarked
package io.actd.extensions.console;

import org.jspecify.annotations.NullMarked;
