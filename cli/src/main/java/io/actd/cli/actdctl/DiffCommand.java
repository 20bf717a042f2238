package io.actd.cli.actdctl;

import com.google.protobuf.ByteString;
import io.actd.cli.common.PointInTime;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.statemachine.kv.Range;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "diff",
        customSynopsis = "[PREFIX] --from POINT [--to POINT]",
        description = "Prints how keys differ between two revisions or times.",
        footer = {
            "",
            "Example:",
            "  actdctl diff config/ --from 120 --to 150",
            "",
            "POINT is " + PointInTime.FORMS + ".",
            "Old values are marked with -, new values with +."
        })
final class DiffCommand extends ClientCommand {
    @Option(names = "--from", paramLabel = "POINT", description = "the revision or time of the old values")
    @Nullable
    String from;

    @Option(names = "--to", paramLabel = "POINT", description = "the revision or time of the new values (default: now)")
    @Nullable
    String to;

    @Option(names = "--rev", paramLabel = "REVISION", description = "stands for --from, and a second time for --to")
    List<Long> revisions = List.of();

    @Mixin
    KubernetesOutput kubernetes = new KubernetesOutput(this);

    @Override
    int run() {
        requireArgs(0, 1, "diff takes at most one argument: a prefix");
        if (from == null && revisions.isEmpty()) throw badArguments("diff needs --rev or --from: the earlier revision");
        requireFormat("simple");
        var compared = new ArrayList<>(revisions);
        if (from != null) compared.addFirst(new RevisionResolver(this).resolve("--from", from));
        if (to != null) compared.addLast(to.equals("0") ? 0 : new RevisionResolver(this).resolve("--to", to));
        if (compared.size() > 2) throw badArguments("diff compares two revisions");
        if (compared.getFirst() < 1) throw badArguments("the first revision of a store is 1");
        var before = keyValues(compared.getFirst());
        var after = keyValues(compared.size() < 2 ? 0 : compared.getLast());
        var keys = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
        keys.addAll(before.keySet());
        keys.addAll(after.keySet());
        for (var key : keys) {
            var old = before.get(key);
            var now = after.get(key);
            if (old != null && now != null && old.getValue().equals(now.getValue())) continue;
            if (kubernetes.printDiff(
                    key,
                    old == null ? ByteString.EMPTY : old.getValue(),
                    now == null ? ByteString.EMPTY : now.getValue())) continue;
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
        var request = range.get().setRevision(revision);
        var keyValues = new LinkedHashMap<ByteString, KeyValue>();
        call(KVGrpc.getRangeMethod(), request.build()).getKvsList().forEach(kv -> keyValues.put(kv.getKey(), kv));
        return keyValues;
    }
}
