package io.actd.api.http2;

import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.util.ByteString;

/**
 * Carries the bytes of an {@link Http2Connection}, and runs that connection in turns, one at a time. All methods but {@link
 * #execute} are called within a turn.
 */
interface Transport {
    /** Any thread. Runs the step in a later turn. After the end of the connection, the step may be dropped. */
    void execute(Runnable step);

    /** Asks for the next bytes, unless it has asked already. They go to {@link Http2Connection#onBytes}. */
    void read();

    /** Whether the earlier bytes are gone. When this becomes true again, the transport calls {@link Http2Connection#flush}. */
    boolean isWritable();

    void write(ByteString bytes);

    /** Ends the connection after its last byte. */
    void close();

    /** Ends the connection at once. */
    void reset(Throwable reason);

    /** Whether this turn runs in a {@link #stage}, as streamed bodies need it. If not, all later turns do. */
    boolean requireStage();

    /** Only after {@link #requireStage} has returned true. */
    GraphStageLogic stage();
}
