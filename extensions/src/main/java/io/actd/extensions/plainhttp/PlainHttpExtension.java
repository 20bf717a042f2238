package io.actd.extensions.plainhttp;

import io.actd.extensions.Extension;
import io.actd.extensions.MemberSetup;

/** Serves the {@link PlainApi}. */
public final class PlainHttpExtension implements Extension {
    @Override
    public void setUp(MemberSetup setup) {
        setup.addHttpHandler(PlainApi::new);
    }
}
