package io.actd.pekko.persistence;

import com.typesafe.config.Config;
import java.time.Duration;

/** A grouped handler gets a group when it has this many envelopes, and at the latest after this duration. */
record GroupSettings(int afterEnvelopes, Duration afterDuration) {
    GroupSettings {
        if (afterEnvelopes <= 0 || afterDuration.compareTo(Duration.ZERO) <= 0) {
            throw new IllegalArgumentException("group-after-envelopes and group-after-duration must be positive: "
                    + afterEnvelopes + ", " + afterDuration);
        }
    }

    static GroupSettings of(Config root) {
        var config = root.getConfig("pekko.projection.grouped");
        return new GroupSettings(config.getInt("group-after-envelopes"), config.getDuration("group-after-duration"));
    }
}
