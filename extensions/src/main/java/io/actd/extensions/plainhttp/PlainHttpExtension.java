package io.actd.extensions.plainhttp;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;

/** Serves the {@link PlainApi}. */
public final class PlainHttpExtension implements Extension {
    @Override
    public void setUp(MemberSetup setup) {
        setup.addHttpHandler(PlainApi::new);
    }
}
