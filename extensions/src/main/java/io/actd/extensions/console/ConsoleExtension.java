package io.actd.extensions.console;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;

/** Serves the web console, unless {@code --enable-console} is false. */
public final class ConsoleExtension implements Extension {
    @Override
    public void setUp(MemberSetup setup) {
        if (setup.flags().bool("enable-console")) {
            setup.addHttpHandler(processor -> new ConsoleEndpoint(processor.system()));
        }
    }
}
