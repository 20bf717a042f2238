package io.actd.cli.actdctl.kv;

import io.actd.extensions.api.SavedText;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandParser;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.api.tool.GoJson;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.inspection.tool.KubernetesOutput;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.grpc.client.RpcStream;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchProgressRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.grpc.Status.Code;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

@Command(
        name = "watch",
        customSynopsis = "KEY [END] [-- COMMAND...]",
        description = {
            "Watches a key or a range of keys.",
            "",
            "Resumes without losing events when a server restarts. COMMAND runs for each event, which is passed in"
                    + " ETCD_WATCH_EVENT_TYPE, ETCD_WATCH_KEY, ETCD_WATCH_VALUE and ETCD_WATCH_REVISION."
        },
        footer = {"", "Example:", "  actdctl watch --prefix config/ -- ./reload"})
public final class WatchCommand extends ClientCommand {
    private static final int CANCELED = 5;
    private static final long RETRY_DELAY_MILLIS = 500;

    @Option(
            names = {"-i", "--interactive"},
            description = "reads lines \"watch KEY...\" and \"progress\"")
    boolean interactive;

    @Option(names = "--rev", description = "revision to start watching from")
    long revision;

    @Option(names = "--prefix", description = "selects all keys with this prefix")
    boolean prefix;

    @Option(names = "--prev-kv", description = "also prints the previous key-value")
    boolean prevKv;

    @Option(names = "--progress-notify", description = "also prints progress notifications")
    boolean progressNotify;

    @Mixin
    KubernetesOutput kubernetes = new KubernetesOutput(this);

    private final Set<RpcStream<WatchRequest, WatchResponse>> open = ConcurrentHashMap.newKeySet();

    /** The command that runs for each event; empty for none. */
    private List<String> command = List.of();

    @Override
    protected void run() throws InterruptedException {
        requireFormat("simple", "json", "fields");
        separateCommand();
        if (interactive) readCommands();
        else watch(this);
    }

    /** Moves the arguments after {@code --} from {@link #args} to {@link #command}. */
    private void separateCommand() {
        var words = parsed().originalArgs();
        int dashes = words.indexOf("--");
        if (dashes < 0) return;
        command = words.subList(dashes + 1, words.size());
        args = args.subList(0, args.size() - command.size());
    }

    private void readCommands() {
        try {
            var lines = new SavedText(System.in);
            for (var line = lines.readLine(); line != null; line = lines.readLine()) {
                runInteractive(GoText.splitArgs(line));
            }
        } catch (IOException e) {
            throw new CommandException(3, "Error reading watch request line: " + e.getMessage());
        }
        throw new CommandException(3, "error reading watch request line: EOF");
    }

    private void runInteractive(List<String> line) {
        if (line.isEmpty()) return;
        switch (line.getFirst()) {
            case "progress" -> {
                var progressRequest =
                        WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance());
                for (var stream : open) stream.send(progressRequest.build(), false);
            }
            case "watch" -> {
                var other = new WatchCommand();
                try {
                    CommandParser.configure(new CommandLine(other))
                            .parseArgs(line.subList(1, line.size()).toArray(String[]::new));
                    other.command = command;
                    other.separateCommand();
                    range(other);
                } catch (ParameterException | CommandException e) {
                    printError("Invalid command " + String.join(" ", line) + " (" + e.getMessage() + ")");
                    return;
                }
                Thread.startVirtualThread(() -> watchInBackground(other));
            }
            default -> printError("Invalid command " + line.getFirst() + " (only support watch and progress)");
        }
    }

    /** Runs an additional watch, whose failure does not affect the others. */
    private void watchInBackground(WatchCommand options) {
        try {
            watch(options);
        } catch (RuntimeException | InterruptedException e) {
            printError("Error: " + CommandRunner.reason(e));
        }
    }

    private List<String> keys(WatchCommand options) {
        var key = flags().variables().value("ETCDCTL_WATCH_KEY");
        if (key.isEmpty()) return options.args;
        if (!options.args.isEmpty()) throw badArguments("bad number of arguments (found conflicting environment key)");
        var end = flags().variables().value("ETCDCTL_WATCH_RANGE_END");
        return end.isEmpty() ? List.of(key) : List.of(key, end);
    }

    private Range range(WatchCommand options) {
        var keys = keys(options);
        if (keys.isEmpty() || keys.size() > 2 || (keys.size() == 2 && options.prefix)) {
            throw badArguments("bad number of arguments");
        }
        return Range.of(keys, options.prefix, false);
    }

    private void watch(WatchCommand options) throws InterruptedException {
        var range = range(options);
        var create = WatchCreateRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setFragment(true)
                .setPrevKv(options.prevKv)
                .setProgressNotify(true); // so that it can resume after a compaction
        var position = new WatchPosition(options.revision);
        boolean started = false;
        for (var settings = flags().settings(); ; settings = settings.rotated()) {
            try (var client = new RpcClient(settings);
                    var stream = client.stream(WatchGrpc.getWatchMethod())) {
                create.setStartRevision(position.resume());
                stream.send(WatchRequest.newBuilder().setCreateRequest(create).build(), false);
                open.add(stream);
                for (var next = stream.next(Long.MAX_VALUE); next != null; next = stream.next(Long.MAX_VALUE)) {
                    if (next.getCanceled() && client.hasNewToken()) break; // the old token may be the reason
                    if (next.getCanceled()) throw canceled(next);
                    started = true;
                    var unseen = position.advance(next);
                    if (unseen != null && isWanted(next, options)) printEvents(unseen, options.command);
                }
            } catch (RpcException e) {
                if (e.code() != Code.UNAVAILABLE || !(started || EtcdError.isRefusal(e.text()))) throw e;
            } catch (RpcClient.AuthenticationException e) {
                if (!e.isUnanswered() || !started) throw e;
            }
            Thread.sleep(RETRY_DELAY_MILLIS);
        }
    }

    private static boolean isWanted(WatchResponse response, WatchCommand options) {
        return response.getEventsCount() > 0 || options.progressNotify || response.getWatchId() < 0;
    }

    private static CommandException canceled(WatchResponse last) {
        var reason = last.getCompactRevision() > 0 ? EtcdError.COMPACTED.text() : last.getCancelReason();
        printError("watch was canceled (" + reason + ")");
        return new CommandException(CANCELED, "watch is canceled by the server");
    }

    private synchronized void printEvents(WatchResponse response, List<String> eventCommand) {
        if (response.getCreated() && response.getEventsCount() == 0) return;
        boolean progress = response.getEventsCount() == 0;
        switch (format()) {
            case "simple" -> {
                if (progress) println("progress notify: " + response.getHeader().getRevision());
                response.getEventsList().forEach(this::simple);
            }
            case "fields" -> {
                printFields(response.getHeader());
                for (var event : response.getEventsList()) {
                    printField("Type", event.getType());
                    if (event.hasPrevKv()) printFields("Prev", event.getPrevKv());
                    printFields("", event.getKv());
                }
            }
            default -> println(json(response));
        }
        flush();
        if (!eventCommand.isEmpty()) response.getEventsList().forEach(event -> execute(eventCommand, event, response));
    }

    private void simple(Event event) {
        println(event.getType());
        if (event.hasPrevKv()) kubernetes.printKeyValue(event.getPrevKv(), false);
        kubernetes.printKeyValue(event.getKv(), false);
    }

    private static GoJson json(WatchResponse response) {
        return new GoJson()
                .put("Header", response.getHeader())
                .put("Events", response.getEventsList())
                .put("CompactRevision", response.getCompactRevision())
                .put("Canceled", response.getCanceled())
                .put("Created", response.getCreated())
                .put("CancelReason", response.getCancelReason());
    }

    private static void execute(List<String> command, Event event, WatchResponse response) {
        try {
            var process = new ProcessBuilder(command).inheritIO();
            var environment = process.environment();
            environment.put(
                    "ETCD_WATCH_REVISION", Long.toString(response.getHeader().getRevision()));
            environment.put(
                    "ETCD_WATCH_EVENT_TYPE", GoText.quote(event.getType().name()));
            environment.put("ETCD_WATCH_KEY", GoText.quote(event.getKv().getKey()));
            environment.put("ETCD_WATCH_VALUE", GoText.quote(event.getKv().getValue()));
            int code = process.start().waitFor();
            if (code != 0) {
                throw CommandException.error("command " + command + " error (exit status " + code + ")");
            }
        } catch (IOException e) {
            throw CommandException.error("command " + command + " error (" + e.getMessage() + ")");
        } catch (InterruptedException e) {
            throw CommandException.error("interrupted");
        }
    }
}
