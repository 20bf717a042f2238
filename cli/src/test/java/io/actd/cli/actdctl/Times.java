package io.actd.cli.actdctl;

import io.actd.extensions.api.tool.PointInTime;

/** The times that commands take and print. */
public final class Times {
    public static final String TIME = "20[-0-9]+T[:0-9]+\\.[0-9]{3}";

    private Times() {}

    /** Returns a time that is after all earlier writes and before all later ones. */
    public static String betweenWrites() {
        long now = System.currentTimeMillis();
        while (System.currentTimeMillis() == now) Thread.onSpinWait();
        return PointInTime.exactText(now);
    }
}
