package io.actd.persistence.wal;

import java.io.IOException;

/**
 * Distinguishes a write that a crash tore at the end of the WAL from other corruption (spec FM-33).
 *
 * <p>Storage writes whole sectors. Each sector of an unsynced write has either its new or its old content, and the old
 * content after the last record is zero. A record's length word, and everything else in its sector, is therefore either
 * correct or zero. So a torn record lacks a whole later sector, and its error lies in that sector. An error anywhere
 * else was not caused by a crash and must not be truncated away.
 *
 * <p>This is stricter than etcd, which also treats a record as torn if its part of a sector is zero. That is always
 * true of a record that ends in three zero bytes.
 */
final class TornWriteDetector {
    private static final int SECTOR_BYTES = 512;

    private TornWriteDetector() {}

    /** Returns true if a sector that starts in this range is all zeros. */
    static boolean isSectorLost(FileWindow file, long from, long to) throws IOException {
        for (long sector = sectorOf(from + SECTOR_BYTES - 1); sector < to; sector += SECTOR_BYTES) {
            if (file.isZero(sector, sector + SECTOR_BYTES)) return true;
        }
        return false;
    }

    static long sectorOf(long offset) {
        return offset / SECTOR_BYTES * SECTOR_BYTES;
    }

    static long nextSector(long offset) {
        return sectorOf(offset) + SECTOR_BYTES;
    }
}
