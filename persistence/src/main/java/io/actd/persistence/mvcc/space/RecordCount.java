package io.actd.persistence.mvcc.space;

/** A number of records of bucket {@code key}, and the length of their keys and values in bytes. */
public record RecordCount(long records, long bytes) {
    public static final RecordCount NONE = new RecordCount(0, 0);

    public RecordCount plusRecord(long recordBytes) {
        return new RecordCount(records + 1, bytes + recordBytes);
    }

    public RecordCount minus(RecordCount other) {
        return new RecordCount(records - other.records, bytes - other.bytes);
    }
}
