package io.actd.extensions.api.tool;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.extensions.api.Prefixes;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.grpc.client.TlsOptions;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The base class of commands that call the servers and print the response in the requested format. */
public abstract class ClientCommand implements Callable<Integer> {
    private static final List<String> FORMATS = List.of("fields", "json", "protobuf", "simple", "table");
    private static final ByteString ZERO_BYTE = ByteString.copyFrom(new byte[] {0});

    /** Commands report failures themselves. The field keeps the logger, and so its level, alive. */
    private static final Logger GRPC_LOG = Logger.getLogger("io.grpc");

    static {
        GRPC_LOG.setLevel(Level.OFF);
    }

    @Spec
    @Nullable
    public CommandSpec spec;

    @Parameters(arity = "0..*", hidden = true)
    public List<String> args = List.of();

    private @Nullable RpcClient client;

    /** A command sets this if it has printed a failure itself. */
    public int exitStatus;

    protected abstract void run() throws InterruptedException;

    @Override
    public final Integer call() {
        flags().variables().requireNoConflict(parsed());
        if (!FORMATS.contains(format())) {
            throw new CommandException(CommandException.BAD_VALUE, "unsupported output format");
        }
        try {
            run();
            return exitStatus;
        } catch (RpcException e) {
            throw explained(CommandException.ERROR, e);
        } catch (RpcClient.AuthenticationException e) {
            throw explained(2, e);
        } catch (TlsOptions.KeyMismatchException e) {
            throw explained(CommandException.BAD_ARGUMENTS, e);
        } catch (CommandException e) {
            throw explained(e.exitCode(), e);
        } catch (InterruptedException e) {
            throw CommandException.error("interrupted");
        } catch (UncheckedIOException e) {
            if (!CommandRunner.reason(e).equals("Broken pipe")) throw e;
            return 0; // the reader has closed the pipe
        } finally {
            if (client != null) client.close();
        }
    }

    private CommandException explained(int exitCode, RuntimeException failure) {
        var text = String.valueOf(failure.getMessage());
        if (text.startsWith("unknown service actdpb.")) text = "this command needs actd, but the server is etcd";
        return new CommandException(exitCode, text + QuorumDiagnosis.explain(text, flags()));
    }

    public final GlobalFlags flags() {
        return (GlobalFlags) Objects.requireNonNull(spec).root().userObject();
    }

    /** Returns the parsed command line of this command, which has all flags. */
    public final ParseResult parsed() {
        return Objects.requireNonNull(spec).commandLine().getParseResult();
    }

    public final String format() {
        return flags().writeOut;
    }

    public final RpcClient client() {
        if (client == null) client = new RpcClient(flags().settings());
        return client;
    }

    public final <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return client().call(method, request);
    }

    // ---- output

    public final void print(ByteString bytes) {
        try {
            bytes.writeTo(flags().out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public final void print(String text) {
        print(ByteString.copyFrom(text, StandardCharsets.UTF_8));
    }

    public final void println(Object text) {
        print(text + "\n");
    }

    public final void flush() {
        try {
            flags().out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static void printError(String text) {
        System.err.println(text);
    }

    /** Adds to etcdctl's output on standard error, but only if a person reads it in a terminal. */
    public static void printNote(Supplier<String> text) {
        if (Boolean.getBoolean("actd.screen")) printError(text.get());
    }

    public final void requireFormat(String... supported) {
        if (!List.of(supported).contains(format())) throw unsupportedFormat();
    }

    private CommandException unsupportedFormat() {
        return new CommandException(CommandException.BAD_VALUE, format() + " not supported as output format");
    }

    /** Prints a response in the requested format, which must not be {@code fields}. */
    public final void printFormatted(Message response, Runnable simple) {
        switch (format()) {
            case "simple" -> simple.run();
            case "json" -> println(GoJson.of(response));
            case "protobuf" -> print(response.toByteString());
            default -> throw unsupportedFormat();
        }
    }

    /** Prints a response in the requested format. In the format {@code fields}, its header comes first. */
    public final void printFormatted(Message response, Runnable simple, Runnable fields) {
        if (format().equals("fields")) {
            printFields(header(response));
            fields.run();
        } else {
            printFormatted(response, simple);
        }
    }

    /** Lets another command print to the output of this command. */
    public final <C extends ClientCommand> C withSharedOutput(C command) {
        command.spec = spec;
        return command;
    }

    public final void printHeaderOnly(Message response, String simple) {
        printFormatted(response, () -> println(simple), () -> {});
    }

    public final void printField(String name, Object value) {
        println("\"" + name + "\" : " + value);
    }

    public static ResponseHeader header(Message response) {
        return (ResponseHeader)
                response.getField(response.getDescriptorForType().findFieldByName("header"));
    }

    public final String idText(long id) {
        return flags().hex ? Long.toHexString(id) : Long.toUnsignedString(id);
    }

    public final void printFields(ResponseHeader header) {
        printField("ClusterID", idText(header.getClusterId()));
        printField("MemberID", idText(header.getMemberId()));
        if (header.getRevision() > 0) printField("Revision", header.getRevision());
        printField("RaftTerm", Long.toUnsignedString(header.getRaftTerm()));
    }

    public final void printFields(String prefix, KeyValue keyValue) {
        printField(prefix + "Key", GoText.quote(keyValue.getKey()));
        printField(prefix + "CreateRevision", keyValue.getCreateRevision());
        printField(prefix + "ModRevision", keyValue.getModRevision());
        printField(prefix + "Version", keyValue.getVersion());
        printField(prefix + "Value", GoText.quote(keyValue.getValue()));
        printField(prefix + "Lease", flags().hex ? GoText.leaseId(keyValue.getLease()) : keyValue.getLease());
    }

    public final void printKeyValue(KeyValue keyValue, boolean valueOnly) {
        if (!valueOnly) bytes(keyValue.getKey());
        bytes(keyValue.getValue());
    }

    public final void bytes(ByteString bytes) {
        if (flags().hex) print(GoText.hex(bytes));
        else print(bytes);
        print("\n");
    }

    // ---- input

    /** Returns the raw bytes of an argument; keys need not be text. */
    public static ByteString bytes(String arg) {
        return RawArguments.bytes(arg);
    }

    /** A key range, derived from the positional arguments, {@code --prefix} and {@code --from-key}. */
    public record Range(ByteString key, ByteString end) {
        public static Range of(List<String> args, boolean prefix, boolean fromKey) {
            if (prefix && fromKey) {
                throw badArguments("`--prefix` and `--from-key` cannot be set at the same time, choose one");
            }
            if (args.size() > 1 && (prefix || fromKey)) {
                throw badArguments(
                        "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
            }
            var key = bytes(args.getFirst());
            if (prefix) return ofPrefix(key);
            if (fromKey) return new Range(key.isEmpty() ? ZERO_BYTE : key, ZERO_BYTE);
            return new Range(key, args.size() > 1 ? bytes(args.get(1)) : ByteString.EMPTY);
        }

        public static Range ofPrefix(ByteString prefix) {
            var keys = KeyRange.ofPrefix(prefix);
            return new Range(keys.key(), keys.end());
        }

        /**
         * Returns disjoint, ascending ranges for the keys with any of these prefixes. Without a prefix, that is all
         * keys.
         */
        public static List<Range> ofPrefixes(List<String> args) {
            if (args.isEmpty()) return List.of(ofPrefix(ByteString.EMPTY));
            var prefixes = new Prefixes(args.stream().map(RawArguments::bytes).toList());
            return prefixes.disjoint().stream().map(Range::ofPrefix).toList();
        }

        public RangeRequest.Builder get() {
            return RangeRequest.newBuilder().setKey(key).setRangeEnd(end);
        }
    }

    public static CommandException badArguments(String text) {
        return CommandException.badArguments(text);
    }

    public final void requireArgs(int min, int max, String errorMessage) {
        if (args.size() < min || args.size() > max) throw badArguments(errorMessage);
    }
}
