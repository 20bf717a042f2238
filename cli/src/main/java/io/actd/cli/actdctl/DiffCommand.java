package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.KeyValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "diff",
        description = "Prints how keys differ between two revisions: diff [PREFIX] --rev A [--rev B].",
        footer = {
            "",
            "Example:",
            "  actdctl diff config/ --rev 120 --rev 150",
            "",
            "Old values are marked with -, new values with +."
        })
final class DiffCommand extends ClientCommand {
    @Option(
            names = {"--rev", "--from", "--to"},
            paramLabel = "REVISION",
            description = "the earlier revision, then the later one (default: current)")
    List<Long> revisions = List.of();

    @Override
    int run() {
        requireArgs(0, 1, "diff takes at most one argument: a prefix");
        if (revisions.isEmpty()) throw badArguments("diff needs --rev: the earlier revision");
        requireFormat("simple");
        if (revisions.size() > 2) throw badArguments("diff compares two revisions");
        var before = keyValues(revisions.getFirst());
        var after = keyValues(revisions.size() < 2 ? 0 : revisions.getLast());
        var keys = new TreeMap<ByteString, Boolean>(ByteString.unsignedLexicographicalComparator());
        before.keySet().forEach(key -> keys.put(key, true));
        after.keySet().forEach(key -> keys.put(key, true));
        for (var key : keys.keySet()) {
            var old = before.get(key);
            var now = after.get(key);
            if (old != null && now != null && old.getValue().equals(now.getValue())) continue;
            if (old != null) printChange("- ", old);
            if (now != null) printChange("+ ", now);
        }
        return 0;
    }

    private void printChange(String sign, KeyValue kv) {
        print(sign);
        print(kv.getKey());
        print(" ");
        bytes(kv.getValue());
    }

    private Map<ByteString, KeyValue> keyValues(long revision) {
        var range = Range.of(args.isEmpty() ? List.of("") : args, true, false);
        var request = RangeRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setRevision(revision);
        var keyValues = new LinkedHashMap<ByteString, KeyValue>();
        call(KVGrpc.getRangeMethod(), request.build()).getKvsList().forEach(kv -> keyValues.put(kv.getKey(), kv));
        return keyValues;
    }
}
