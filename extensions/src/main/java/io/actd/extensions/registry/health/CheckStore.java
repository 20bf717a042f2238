package io.actd.extensions.registry.health;

import com.google.protobuf.ByteString;
import io.actd.extensions.registry.client.LocalClient;
import io.actd.extensions.registry.client.Tenants;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.protocol.naming.InstanceKey;
import io.actd.protocol.naming.InstanceValue;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * The keys of the health checks, as the leader of one term reads and writes them. The id of a check is the part that
 * its three keys have in common, {@code NAME/HOST:PORT}. Thread-safe; reads may block.
 *
 * <p>A late write does no harm: it is appended only in this term, and applied only if the definition is unchanged. An
 * instance key belongs to its check if it has the mod revision of the status key, because one Txn puts both.
 */
record CheckStore(LocalClient client, long term, ByteString servicePrefix) {
    static final ByteString DEFINITIONS = Tenants.CHECKS;
    static final ByteString STATUSES = ByteString.copyFromUtf8(InstanceKey.STATUS_PREFIX);

    /**
     * Reads the key of a check under this prefix from the local store, and blocks meanwhile; see
     * {@link LocalClient#get}.
     */
    KeyValue get(ByteString prefix, ByteString id) {
        return client.get(prefix.concat(id));
    }

    /** Returns the mod revision of the instance key, or 0 if that does not exist. */
    long instanceRevision(ByteString id) {
        return DefinitionParser.isInstance(id) ? get(servicePrefix, id).getModRevision() : 0;
    }

    /** Puts the status key, and puts or deletes the instance key. */
    CompletionStage<TxnResponse> write(ByteString id, long definitionRevision, long lease, CheckState state) {
        var txn = ifDefinition(id, definitionRevision).addSuccess(put(STATUSES.concat(id), state.toJson(), lease));
        if (state.passing()) txn.addSuccess(put(servicePrefix.concat(id), instanceValue(id), lease));
        else if (DefinitionParser.isInstance(id)) txn.addSuccess(delete(servicePrefix.concat(id)));
        return propose(txn);
    }

    /** Deletes the instance key and the outdated status key. Unlike {@link #write}, this needs no space. */
    CompletionStage<TxnResponse> withdraw(ByteString id, long definitionRevision) {
        var txn = ifDefinition(id, definitionRevision).addSuccess(delete(STATUSES.concat(id)));
        if (DefinitionParser.isInstance(id)) txn.addSuccess(delete(servicePrefix.concat(id)));
        return propose(txn);
    }

    /** Deletes the keys of a check that has no definition, except an instance key that has another mod revision. */
    CompletionStage<TxnResponse> remove(ByteString id, long instanceRevision) {
        var txn = ifDefinition(id, 0).addSuccess(delete(STATUSES.concat(id)));
        var instance = servicePrefix.concat(id);
        if (DefinitionParser.isInstance(id)) {
            txn.addSuccessBuilder()
                    .setRequestTxn(ifModRevision(instance, instanceRevision).addSuccess(delete(instance)));
        }
        return propose(txn);
    }

    private CompletionStage<TxnResponse> propose(TxnRequest.Builder txn) {
        return client.txn(term, txn.build());
    }

    private static ByteString instanceValue(ByteString id) {
        return ByteString.copyFromUtf8(InstanceValue.format(DefinitionParser.address(id), Map.of()));
    }

    private static TxnRequest.Builder ifDefinition(ByteString id, long modRevision) {
        return ifModRevision(DEFINITIONS.concat(id), modRevision);
    }

    private static TxnRequest.Builder ifModRevision(ByteString key, long modRevision) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(modRevision));
    }

    private static RequestOp.Builder put(ByteString key, ByteString value, long lease) {
        return RequestOp.newBuilder()
                .setRequestPut(
                        PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease));
    }

    private static RequestOp.Builder delete(ByteString key) {
        return RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key));
    }
}
