package io.actd.extensions.inspection;

import com.google.protobuf.ByteString;
import io.actd.extensions.inspection.kubernetes.KubernetesDecoder;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.KeySlice;
import io.actd.persistence.mvcc.read.RangeSelection;
import io.actd.protocol.extension.DecodeOptions;
import io.actd.protocol.extension.DecodedValue;
import io.actd.protocol.extension.SearchRequest;
import io.actd.protocol.extension.SearchResponse;
import io.actd.protocol.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;

/** Computes one page of a search at one revision. Reads a record only if values count and its key does not match. */
final class KeySearch {
    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 10_000;

    /** Bounds the keys of a page, and the candidates that are in memory at once. */
    private static final int MAX_BYTES = 1 << 20;

    /** A page ends after it has visited this many bytes of keys and records. */
    private static final int MAX_WORK_BYTES = 32 << 20;

    /** A page also ends after this much {@link KubernetesDecoder#workBytes}. */
    private static final int MAX_DECODING_BYTES = 64 << 20;

    /** What a visit of a key costs besides its length. */
    private static final int KEY_WORK_BYTES = 16;

    /** A key that matches, or whose value must be read to tell. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Candidate(byte[] key, boolean matches) {}

    private final KeySlice.Cursor keys;
    private final MvccStore store;
    private final long revision;
    private final SearchRequest request;
    private final long limit;
    private final TextMatcher text;
    private final KubernetesDecoder decoder;
    private final SearchResponse.Builder response = SearchResponse.newBuilder();
    private final List<Candidate> candidates = new ArrayList<>();
    private RangeSelection values = new RangeSelection();
    private long candidateBytes;
    private long responseBytes;

    KeySearch(MvccStore store, long revision, SearchRequest request, MemoryBudgets.Reservation memory) {
        var range = KeyRange.ofPrefix(request.getPrefix());
        this.keys = store.index()
                .keys(request.getPageToken().isEmpty() ? range : KeyRange.of(request.getPageToken(), range.end()))
                .ascending();
        this.store = store;
        this.revision = revision;
        this.request = request;
        this.decoder = new KubernetesDecoder(DecodeOptions.getDefaultInstance(), memory);
        this.limit = request.getLimit() == 0 ? DEFAULT_LIMIT : Math.min(request.getLimit(), MAX_LIMIT);
        this.text = new TextMatcher(request.getText().toByteArray());
    }

    /**
     * Searches until the page is full or its limit of work is reached. The page token is the first key that the page
     * has not dealt with.
     */
    SearchResponse.Builder run() {
        long work = 0;
        while (keys.next()) {
            var key = keys.key();
            if (candidateBytes >= MAX_BYTES && !addCandidates()) return response;
            if (work >= MAX_WORK_BYTES) {
                response.setNextPageToken(ByteString.copyFrom(key));
                break;
            }
            work += KEY_WORK_BYTES + key.length;
            var history = keys.history();
            int position = history.find(revision);
            if (position < 0 || history.isTombstone(position)) continue;
            boolean matches = text.occursIn(key);
            if (!matches && !request.getValues()) continue;
            int bytes = RangeSelection.MIN_KEY_BYTES + (matches ? key.length : history.recordBytes(position));
            if (!matches) values.add(history, position);
            candidates.add(new Candidate(key, matches));
            candidateBytes += bytes;
            work += bytes;
        }
        addCandidates();
        return response;
    }

    /** Moves the matching candidates to the response. Returns false if the page ends before the last one. */
    private boolean addCandidates() {
        var next = store.fetch(values, revision).iterator(); // also fails if a compaction has removed keys
        values = new RangeSelection();
        for (var candidate : candidates) {
            if (decoder.workBytes() >= MAX_DECODING_BYTES) {
                response.setNextPageToken(ByteString.copyFrom(candidate.key));
                return false;
            }
            if (!candidate.matches && !text.occursIn(searchedText(next.next()).toByteArray())) continue;
            var key = ByteString.copyFrom(candidate.key);
            responseBytes += key.size();
            if (response.getKeysCount() == limit || (responseBytes > MAX_BYTES && response.getKeysCount() > 0)) {
                response.setNextPageToken(key);
                return false;
            }
            response.addKeys(key);
        }
        candidates.clear();
        candidateBytes = 0;
        return true;
    }

    /**
     * Returns the YAML of a value that can be decoded, and otherwise the value itself. The stored bytes of a Secret are
     * never searched, even if they cannot be decoded.
     */
    private ByteString searchedText(KeyValue kv) {
        return decoder.decode(kv.getValue(), kv.getModRevision())
                .filter(decoded -> decoded.getProblem().isEmpty() || decoded.getSecret())
                .map(DecodedValue::getYaml)
                .orElse(kv.getValue());
    }
}
