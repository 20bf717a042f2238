package io.actd.node.flag;

import com.google.common.base.Enums;
import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.FlagSyntax;
import io.actd.protocol.api.LeaseCheckpoint;
import java.util.EnumMap;
import java.util.Map;

/**
 * The features that {@code --feature-gates} toggles (spec operations.md §3, OP-21). Unlike in etcd, lease checkpoints
 * are enabled by default and always persisted, and the hashes of compactions are compared by default.
 */
public enum FeatureGate {
    StopGRPCServiceOnDefrag(false, Stage.ALPHA),
    InitialCorruptCheck(false, Stage.ALPHA),
    CompactHashCheck(true, Stage.ALPHA),
    TxnModeWriteWithSharedBuffer(true, Stage.BETA),
    LeaseCheckpoint(true, Stage.ALPHA),
    LeaseCheckpointPersist(true, Stage.ALPHA),
    SetMemberLocalAddr(false, Stage.ALPHA),
    FastLeaseKeepAlive(true, Stage.BETA),
    PriorityRequest(false, Stage.ALPHA);

    /** The maturity of a feature. {@code AllAlpha} and {@code AllBeta} toggle a whole stage. */
    public enum Stage {
        ALPHA,
        BETA
    }

    private final boolean defaultValue;
    private final Stage stage;

    FeatureGate(boolean defaultValue, Stage stage) {
        this.defaultValue = defaultValue;
        this.stage = stage;
    }

    public Stage stage() {
        return stage;
    }

    /**
     * Parses {@code A=true,B=false} and returns the state of every gate. A named gate overrides its stage, regardless
     * of order.
     *
     * @throws BadValueException for an unknown gate or a non-boolean value
     */
    public static Map<FeatureGate, Boolean> parse(String given) throws BadValueException {
        var stages = new EnumMap<Stage, Boolean>(Stage.class);
        var named = new EnumMap<FeatureGate, Boolean>(FeatureGate.class);
        for (var part : given.split(",", -1)) {
            if (part.isBlank()) continue;
            var equals = part.indexOf('=');
            var name = (equals < 0 ? part : part.substring(0, equals)).trim();
            if (equals < 0) throw new BadValueException("missing bool value for " + name);
            var on = FlagSyntax.parseBool(part.substring(equals + 1).trim());
            if (name.equals("AllAlpha")) {
                stages.put(Stage.ALPHA, on);
            } else if (name.equals("AllBeta")) {
                stages.put(Stage.BETA, on);
            } else {
                var gate = Enums.getIfPresent(FeatureGate.class, name).orNull();
                if (gate == null) throw new BadValueException("unrecognized feature gate: " + name);
                named.put(gate, on);
            }
        }
        var states = new EnumMap<FeatureGate, Boolean>(FeatureGate.class);
        for (var gate : values()) {
            states.put(gate, named.getOrDefault(gate, stages.getOrDefault(gate.stage, gate.defaultValue)));
        }
        if (!named.containsKey(LeaseCheckpointPersist)) states.put(LeaseCheckpointPersist, states.get(LeaseCheckpoint));
        return states;
    }
}
