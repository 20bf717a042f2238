package io.actd.cli.actdctl;

import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import picocli.CommandLine.Command;

@Command(
        name = "alarm",
        description = "Lists and disarms alarms.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {AlarmCommands.All.class, AlarmCommands.Disarm.class})
final class AlarmCommands extends CommandGroup {
    private static int shown(ClientCommand verb, AlarmResponse answer) {
        return verb.show(
                answer,
                () -> answer.getAlarmsList()
                        .forEach(alarm -> verb.line("memberID:" + Long.toUnsignedString(alarm.getMemberID()) + " alarm:"
                                + alarm.getAlarm() + " ")),
                () -> {
                    verb.fields(answer.getHeader());
                    for (var alarm : answer.getAlarmsList()) {
                        verb.line("\"MemberID\" : " + verb.idText(alarm.getMemberID()));
                        verb.line("\"AlarmType\" : " + alarm.getAlarm());
                        verb.line("");
                    }
                });
    }

    @Command(name = "list", description = "Lists active alarms.")
    static final class All extends ClientCommand {
        @Override
        int run() {
            requireWords(0, 0, "alarm list command accepts no arguments");
            requireFormat("simple", "json", "protobuf", "fields");
            return shown(this, ask(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance()));
        }
    }

    @Command(name = "disarm", description = "Disarms all alarms. For NOSPACE, free up space first.")
    static final class Disarm extends ClientCommand {
        @Override
        int run() {
            requireWords(0, 0, "alarm disarm command accepts no arguments");
            requireFormat("simple", "json", "protobuf", "fields");
            var active = ask(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
            var disarmed = AlarmResponse.newBuilder();
            for (var alarm : active.getAlarmsList()) {
                var request = AlarmRequest.newBuilder()
                        .setAction(AlarmAction.DEACTIVATE)
                        .setMemberID(alarm.getMemberID())
                        .setAlarm(alarm.getAlarm());
                disarmed.mergeFrom(ask(MaintenanceGrpc.getAlarmMethod(), request.build()));
            }
            return shown(this, disarmed.build());
        }
    }
}
