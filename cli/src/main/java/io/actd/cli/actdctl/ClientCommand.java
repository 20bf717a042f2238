package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandRunner;
import io.actd.cli.rpc.RpcClient;
import io.actd.cli.rpc.RpcException;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The base class of commands that call the servers and print the response in the requested format. */
abstract class ClientCommand implements Callable<Integer> {
    private static final List<String> FORMATS = List.of("fields", "json", "protobuf", "simple", "table");
    private static final ByteString NEXT = ByteString.copyFrom(new byte[] {0});

    @Spec
    @Nullable
    CommandSpec spec;

    @Parameters(arity = "0..*", hidden = true)
    List<String> words = List.of();

    private @Nullable RpcClient remote;

    /** Runs the command, and returns the exit status. */
    abstract int run();

    @Override
    public final Integer call() {
        if (!FORMATS.contains(format()))
            throw new CommandException(CommandException.BAD_VALUE, "unsupported output format");
        try {
            return run();
        } catch (RpcException e) {
            throw CommandException.error(e.text());
        } catch (RpcClient.LoginFailed e) {
            throw new CommandException(2, String.valueOf(e.getMessage()));
        } catch (UncheckedIOException e) {
            if (!CommandRunner.reason(e).equals("Broken pipe")) throw e;
            return 0; // the reader has closed the pipe
        } finally {
            if (remote != null) remote.close();
        }
    }

    final Actdctl flags() {
        return (Actdctl) Objects.requireNonNull(spec).root().userObject();
    }

    final String format() {
        return flags().writeOut;
    }

    final RpcClient remote() {
        if (remote == null) remote = new RpcClient(flags().settings());
        return remote;
    }

    final <Q, R> R ask(MethodDescriptor<Q, R> method, Q request) {
        return remote().call(method, request);
    }

    // ---- output

    final void print(ByteString bytes) {
        try {
            bytes.writeTo(flags().out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    final void print(String text) {
        print(ByteString.copyFrom(text, StandardCharsets.UTF_8));
    }

    final void line(Object text) {
        print(text + "\n");
    }

    /** Writes buffered output now. */
    final void flush() {
        try {
            flags().out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void complain(String text) {
        System.err.println(text);
    }

    /** Fails if the requested format is not among {@code supported}. */
    final void requireFormat(String... supported) {
        if (!List.of(supported).contains(format())) {
            throw new CommandException(CommandException.BAD_VALUE, format() + " not supported as output format");
        }
    }

    /**
     * Prints a response in the requested format; {@code fields} is null if the command does not support that format.
     */
    final int show(Message answer, Runnable simple, @Nullable Runnable fields) {
        switch (format()) {
            case "simple" -> simple.run();
            case "json" -> line(GoJson.of(answer));
            case "protobuf" -> print(answer.toByteString());
            case "fields" -> Objects.requireNonNull(fields).run();
            default ->
                throw new CommandException(CommandException.BAD_VALUE, format() + " not supported as output format");
        }
        return 0;
    }

    /** Prints a response that has only a header. */
    final int done(Message answer, ResponseHeader header, String simple) {
        requireFormat("simple", "json", "protobuf", "fields");
        return show(answer, () -> line(simple), () -> fields(header));
    }

    final String idText(long id) {
        return flags().hex ? Long.toHexString(id) : Long.toUnsignedString(id);
    }

    final void fields(ResponseHeader header) {
        line("\"ClusterID\" : " + idText(header.getClusterId()));
        line("\"MemberID\" : " + idText(header.getMemberId()));
        if (header.getRevision() > 0) line("\"Revision\" : " + header.getRevision());
        line("\"RaftTerm\" : " + Long.toUnsignedString(header.getRaftTerm()));
    }

    final void fields(String prefix, KeyValue pair) {
        line("\"" + prefix + "Key\" : " + GoText.quoted(pair.getKey()));
        line("\"" + prefix + "CreateRevision\" : " + pair.getCreateRevision());
        line("\"" + prefix + "ModRevision\" : " + pair.getModRevision());
        line("\"" + prefix + "Version\" : " + pair.getVersion());
        line("\"" + prefix + "Value\" : " + GoText.quoted(pair.getValue()));
        line("\"" + prefix + "Lease\" : "
                + (flags().hex ? "%016x".formatted(pair.getLease()) : Long.toString(pair.getLease())));
    }

    final void pair(KeyValue pair, boolean valueOnly) {
        if (!valueOnly) bytes(pair.getKey());
        bytes(pair.getValue());
    }

    final void bytes(ByteString bytes) {
        if (flags().hex) print(GoText.hex(bytes));
        else print(bytes);
        print("\n");
    }

    // ---- input

    /** Returns the raw bytes of an argument; keys need not be text. */
    static ByteString bytes(String word) {
        return RawArguments.bytes(word);
    }

    /** The end of the range of all keys with this prefix. */
    static ByteString prefixEnd(ByteString prefix) {
        for (int i = prefix.size() - 1; i >= 0; i--) {
            int last = prefix.byteAt(i) & 0xff;
            if (last < 0xff) {
                return prefix.substring(0, i).concat(ByteString.copyFrom(new byte[] {(byte) (last + 1)}));
            }
        }
        return NEXT;
    }

    /** A key range, derived from the positional arguments, {@code --prefix} and {@code --from-key}. */
    record Range(ByteString key, ByteString end) {
        static Range of(List<String> words, boolean prefix, boolean fromKey) {
            var key = bytes(words.getFirst());
            if (prefix) return key.isEmpty() ? new Range(NEXT, NEXT) : new Range(key, prefixEnd(key));
            if (fromKey) return new Range(key.isEmpty() ? NEXT : key, NEXT);
            return new Range(key, words.size() > 1 ? bytes(words.get(1)) : ByteString.EMPTY);
        }
    }

    static CommandException bad(String text) {
        return CommandException.badArguments(text);
    }

    final void requireWords(int least, int most, String complaint) {
        if (words.size() < least || words.size() > most) throw bad(complaint);
    }
}
