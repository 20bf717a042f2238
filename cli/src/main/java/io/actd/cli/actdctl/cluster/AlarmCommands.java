package io.actd.cli.actdctl.cluster;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.MemberNames;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmResponse;
import io.actd.protocol.api.MaintenanceGrpc;
import picocli.CommandLine.Command;

@Command(
        name = "alarm",
        description = "Lists and disarms alarms.",
        subcommands = {AlarmCommands.ListCommand.class, AlarmCommands.Disarm.class})
public final class AlarmCommands extends CommandGroup {
    private static void printResponse(ClientCommand command, AlarmResponse response) {
        command.printFormatted(
                response,
                () -> response.getAlarmsList()
                        .forEach(alarm -> command.println("memberID:" + Long.toUnsignedString(alarm.getMemberID())
                                + " alarm:" + alarm.getAlarm() + " ")),
                () -> {
                    for (var alarm : response.getAlarmsList()) {
                        command.printField("MemberID", command.idText(alarm.getMemberID()));
                        command.printField("AlarmType", alarm.getAlarm());
                        command.println("");
                    }
                });
    }

    @Command(name = "list", description = "Lists active alarms.")
    static final class ListCommand extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(0, 0, "alarm list command accepts no arguments");
            requireFormat("simple", "json", "protobuf", "fields");
            var response = call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
            for (var alarm : response.getAlarmsList()) {
                printNote(() -> MemberNames.read(client()).text(alarm.getMemberID()) + " has the alarm "
                        + alarm.getAlarm() + ".");
            }
            printResponse(this, response);
        }
    }

    @Command(name = "disarm", description = "Disarms all alarms. actd clears NOSPACE by itself once there is space.")
    static final class Disarm extends ClientCommand {
        @Override
        protected void run() {
            requireArgs(0, 0, "alarm disarm command accepts no arguments");
            requireFormat("simple", "json", "protobuf", "fields");
            var active = call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
            var disarmed = AlarmResponse.newBuilder();
            for (var alarm : active.getAlarmsList()) {
                var request = AlarmRequest.newBuilder()
                        .setAction(AlarmAction.DEACTIVATE)
                        .setMemberID(alarm.getMemberID())
                        .setAlarm(alarm.getAlarm());
                disarmed.mergeFrom(call(MaintenanceGrpc.getAlarmMethod(), request.build()));
            }
            printResponse(this, disarmed.build());
        }
    }
}
