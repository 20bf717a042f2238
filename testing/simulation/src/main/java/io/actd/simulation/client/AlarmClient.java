package io.actd.simulation.client;

import io.actd.protocol.EtcdError;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import io.actd.simulation.check.CoverageEvent;

/**
 * Raises and disarms NOSPACE. Once any member has acknowledged the end of the alarm, no member may reject a Put for it
 * (spec MT-7). It needs a scenario in which no disk is full and no call is lost.
 */
public final class AlarmClient extends Client {
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private int values;

    /** Creates a client that sends nothing until it is started. */
    public AlarmClient(Context context) {
        super(context, PAUSE_NANOS);
    }

    @Override
    void runRound() {
        send(alarm(AlarmAction.ACTIVATE), raised -> {
            if (raised.succeeded()) disarm();
            else start();
        });
    }

    private void disarm() {
        send(alarm(AlarmAction.DEACTIVATE), disarmed -> {
            if (disarmed.succeeded()) write();
            else disarm();
        });
    }

    private void write() {
        context.recorder().count(CoverageEvent.ALARM_DISARMED);
        send(put("alarm", "c" + clientId + "." + values++).build(), call -> {
            if (call.result().is(EtcdError.NO_SPACE)) {
                report("ALARM_ENDS " + call.host().name() + " rejects a Put, called at " + call.startNanos());
            }
            start();
        });
    }

    private AlarmRequest alarm(AlarmAction action) {
        return AlarmRequest.newBuilder()
                .setAction(action)
                .setAlarm(AlarmType.NOSPACE)
                .setMemberID(context.hosts().getFirst().memberId())
                .build();
    }
}
