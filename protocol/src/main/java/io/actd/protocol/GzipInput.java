package io.actd.protocol;

import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/**
 * Decompresses gzip data from an untrusted source. The JDK's stream calls itself for each empty member of the data, so
 * that a series of them overflows the stack. This one reads them in a loop. Not thread-safe.
 */
public final class GzipInput extends GZIPInputStream {
    private boolean reading;

    /**
     * Reads the header of the first member.
     *
     * @throws IOException if it is malformed
     */
    public GzipInput(InputStream compressed) throws IOException {
        super(compressed);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        if (reading) return 0; // the superclass has reached the next member
        reading = true;
        try {
            int count;
            do {
                count = super.read(buffer, offset, length);
            } while (count == 0 && length > 0);
            return count;
        } finally {
            reading = false;
        }
    }
}
