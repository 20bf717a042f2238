package io.actd.persistence.mvcc;

/** A number of records of bucket {@code key}, and the length of their keys and values in bytes. */
record RecordCount(long records, long bytes) {
    static final RecordCount NONE = new RecordCount(0, 0);

    RecordCount plusRecord(long recordBytes) {
        return new RecordCount(records + 1, bytes + recordBytes);
    }

    RecordCount minus(RecordCount other) {
        return new RecordCount(records - other.records, bytes - other.bytes);
    }
}
