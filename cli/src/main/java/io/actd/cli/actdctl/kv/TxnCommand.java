package io.actd.cli.actdctl.kv;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.SavedText;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandParser;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.RawArguments;
import io.actd.extensions.requestid.tool.RequestIdOption;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.Compare.CompareResult;
import io.actd.protocol.api.Compare.CompareTarget;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

@Command(
        name = "txn",
        description = {
            "Runs a transaction. Reads three sections from standard input, each terminated by an empty line:"
                    + " comparisons, success requests and failure requests."
        },
        footer = {
            "",
            "Comparisons test version, create, mod, value or lease:  value(\"KEY\") = \"VALUE\"",
            "Requests are get, put and del with their flags.",
            "",
            "Example:",
            "  printf 'version(\"lock\") = \"0\"\\n\\nput lock mine\\n\\nget lock\\n\\n' | actdctl txn"
        })
public final class TxnCommand extends ClientCommand {
    private static final int BAD_INPUT = 3;
    private static final Pattern COMPARE =
            Pattern.compile("([^()]*)\\((.*?)\\)\\s*([<>=!]+)\\s*(\"(?:[^\"\\\\]++|\\\\.)*+\")\\s*");

    /** A byte order mark, or the null byte of an ASCII character. */
    private static final Pattern UTF_16 = Pattern.compile("\\xff\\xfe|\\xfe\\xff|.?\\x00");

    @Option(
            names = {"-i", "--interactive"},
            description = "prompts for each section")
    boolean interactive;

    @Mixin
    RequestIdOption requestId = new RequestIdOption();

    @Override
    protected void run() {
        requireArgs(0, 0, "txn command does not accept argument");
        requireFormat("simple", "json", "protobuf", "fields");
        var request = TxnRequest.newBuilder();
        // One character per byte, because keys and values need not be UTF-8.
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.ISO_8859_1));
        for (var line : readSection("compares:", input)) request.addCompare(compare(line));
        for (var line : readSection("success requests (get, put, del):", input)) request.addSuccess(operation(line));
        for (var line : readSection("failure requests (get, put, del):", input)) request.addFailure(operation(line));
        requestId.applyTo(this);
        var response = call(KVGrpc.getTxnMethod(), request.build());
        printFormatted(
                response,
                () -> {
                    println(response.getSucceeded() ? "SUCCESS" : "FAILURE");
                    for (var result : response.getResponsesList()) {
                        println("");
                        print(result);
                    }
                },
                () -> {
                    printField("Succeeded", response.getSucceeded());
                    response.getResponsesList().forEach(this::print);
                });
    }

    private List<String> readSection(String prompt, BufferedReader input) {
        if (interactive) {
            println(prompt);
            flush();
        }
        var lines = new ArrayList<String>();
        try {
            for (var line = readLine(input); !line.isEmpty(); line = readLine(input)) lines.add(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return lines;
    }

    private static String readLine(BufferedReader input) throws IOException {
        var line = input.readLine();
        // Truncated input must not run a partial transaction.
        if (line == null) {
            printError("unexpected end of input: each of the three sections must end with an empty line");
            throw new CommandException(BAD_INPUT, "EOF");
        }
        if (UTF_16.matcher(line).lookingAt()) {
            throw new CommandException(BAD_INPUT, "the input is in UTF-16: save it as UTF-8");
        }
        return SavedText.clean(RawArguments.text(ByteString.copyFrom(line.strip(), StandardCharsets.ISO_8859_1)));
    }

    static Compare compare(String line) {
        var parts = COMPARE.matcher(line);
        if (!parts.matches()) throw new CommandException(BAD_INPUT, "malformed comparison: " + line);
        var key = parts.group(2).strip();
        var value = GoText.unquote(parts.group(4));
        var compare = Compare.newBuilder()
                .setKey(bytes(key.startsWith("\"") ? GoText.unquote(key) : key))
                .setResult(
                        switch (parts.group(3)) {
                            case "=" -> CompareResult.EQUAL;
                            case "!=" -> CompareResult.NOT_EQUAL;
                            case "<" -> CompareResult.LESS;
                            case ">" -> CompareResult.GREATER;
                            default -> throw new CommandException(BAD_INPUT, "invalid txn compare request: " + line);
                        });
        try {
            switch (parts.group(1).strip()) {
                case "ver", "version" ->
                    compare.setTarget(CompareTarget.VERSION).setVersion(Long.parseLong(value));
                case "c", "create" -> compare.setTarget(CompareTarget.CREATE).setCreateRevision(Long.parseLong(value));
                case "m", "mod" -> compare.setTarget(CompareTarget.MOD).setModRevision(Long.parseLong(value));
                case "val", "value" -> compare.setTarget(CompareTarget.VALUE).setValue(bytes(value));
                case "lease" -> compare.setTarget(CompareTarget.LEASE).setLease(Long.parseLong(value, 16));
                default ->
                    throw new CommandException(
                            BAD_INPUT, "malformed comparison: " + line + " (unknown target " + parts.group(1) + ")");
            }
        } catch (NumberFormatException e) {
            throw new CommandException(BAD_INPUT, "invalid txn compare request: " + line);
        }
        return compare.build();
    }

    private RequestOp operation(String line) {
        var args = GoText.splitArgs(line);
        var rest = args.subList(1, args.size()).toArray(String[]::new);
        var op = RequestOp.newBuilder();
        try {
            switch (args.getFirst()) {
                case "get" -> op.setRequestRange(parse(new GetCommand(), rest).request());
                case "put" -> op.setRequestPut(parse(new PutCommand(), rest).txnRequest());
                case "del" ->
                    op.setRequestDeleteRange(parse(new DelCommand(), rest).request());
                default -> throw new CommandException(BAD_INPUT, "invalid txn request: " + line);
            }
            return op.build();
        } catch (ParameterException e) {
            throw new CommandException(BAD_INPUT, "invalid txn request: " + line);
        }
    }

    private <V extends ClientCommand> V parse(V command, String... args) {
        var parsed = CommandParser.configure(new CommandLine(command)).parseArgs(args);
        if (parsed.hasMatchedOption("--backup")) {
            throw new CommandException(BAD_INPUT, "a txn cannot read from a backup");
        }
        if (parsed.hasMatchedOption("--request-id")) {
            throw new CommandException(BAD_INPUT, "--request-id belongs to the whole txn, not to one of its requests");
        }
        return withSharedOutput(command);
    }

    private void print(ResponseOp result) {
        switch (result.getResponseCase()) {
            case RESPONSE_RANGE -> withSharedOutput(new GetCommand()).print(result.getResponseRange());
            case RESPONSE_PUT -> withSharedOutput(new PutCommand()).print(result.getResponsePut());
            case RESPONSE_DELETE_RANGE -> withSharedOutput(new DelCommand()).print(result.getResponseDeleteRange());
            case RESPONSE_TXN, RESPONSE_NOT_SET -> printField("Unknown", result);
        }
    }
}
