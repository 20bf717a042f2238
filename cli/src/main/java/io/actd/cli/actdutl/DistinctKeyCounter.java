package io.actd.cli.actdutl;

import com.google.common.hash.Hashing;

/**
 * Counts distinct keys by their 64-bit hashes, using 16 to 32 bytes per key. A collision is unlikely even among a
 * billion keys.
 */
final class DistinctKeyCounter {
    private long[] slots = new long[1 << 10];
    private int size;

    private static long hash(byte[] key) {
        long hash = Hashing.farmHashFingerprint64().hashBytes(key).asLong();
        return hash == 0 ? 1 : hash;
    }

    private int slot(long hash) {
        int at = (int) hash & slots.length - 1;
        while (slots[at] != 0 && slots[at] != hash) at = at + 1 & slots.length - 1;
        return at;
    }

    void add(byte[] key) {
        long hash = hash(key);
        int at = slot(hash);
        if (slots[at] != 0) return;
        slots[at] = hash;
        if (++size > slots.length / 2) grow();
    }

    private void grow() {
        var before = slots;
        slots = new long[before.length * 2];
        for (long hash : before) {
            if (hash != 0) slots[slot(hash)] = hash;
        }
    }

    void remove(byte[] key) {
        int at = slot(hash(key));
        if (slots[at] == 0) return;
        slots[at] = 0;
        size--;
        // Linear probing: reinsert the following run, which may have been displaced past the freed slot.
        for (int next = at + 1 & slots.length - 1; slots[next] != 0; next = next + 1 & slots.length - 1) {
            long moved = slots[next];
            slots[next] = 0;
            slots[slot(moved)] = moved;
        }
    }

    int size() {
        return size;
    }
}
