package io.actd.extensions.timeline;

import io.actd.extensions.api.Extension;
import io.actd.extensions.api.MemberSetup;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.requests.RpcMethod;

/**
 * Records events, samples and the activity of clients. It serves ClientActivity, and offers a {@link Timeline} to the
 * doctor.
 */
public final class TimelineExtension implements Extension {
    @Override
    public void setUp(MemberSetup setup) {
        var activity = new RecentActivity(setup.environment().clock()::nanoTime);
        var timeline = new Timeline(activity);
        setup.provide(Timeline.class, timeline);
        setup.addMemberListener(timeline::onEvent);
        setup.addCallListener(activity);
        new ActivityGauges(setup.metrics(), activity).register();
        setup.addMethod(
                RpcMethod.of(ExtensionGrpc.getClientActivityMethod(), request -> new ClientActivity(request, timeline))
                        .at("/v3/actd/clients"));
        setup.onOpened(member -> {
            timeline.connect(member);
            new Sampler(timeline, member, setup.metrics(), setup.environment()).start();
        });
    }
}
