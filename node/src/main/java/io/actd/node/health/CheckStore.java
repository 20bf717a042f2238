package io.actd.node.health;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.ByteString;
import io.actd.actors.member.MemberApi;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.state.Command;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.mvcc.KeyValue;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * The keys of the health checks, as the leader of one term reads and writes them. The id of a check is the part that its
 * three keys have in common, {@code NAME/HOST:PORT}. Thread-safe; reads may block.
 *
 * <p>A late write does no harm: it is appended only in this term, and applied only if the definition is unchanged.
 * An instance key belongs to its check if it has the mod revision of the status key, because one Txn puts both.
 */
record CheckStore(MemberApi member, long term, ByteString servicePrefix) {
    static final ByteString ROOT = ByteString.copyFromUtf8("/health/");
    static final ByteString DEFINITIONS = ROOT.concat(ByteString.copyFromUtf8("checks/"));
    static final ByteString STATUSES = ROOT.concat(ByteString.copyFromUtf8("status/"));

    /** Visits the ids under {@link #DEFINITIONS} or {@link #STATUSES}. Reads only the index. */
    void forEachId(ByteString prefix, Consumer<ByteString> action) {
        member.state()
                .store()
                .forEachLiveSize(KeyRange.ofPrefix(prefix), (key, size) -> action.accept(key.substring(prefix.size())));
    }

    /** Returns 0 if the key does not exist. Reads only the index. */
    long modRevision(ByteString prefix, ByteString id) {
        var store = member.state().store();
        return store.modRevisionAt(prefix.concat(id), store.revision());
    }

    Optional<KeyValue> get(ByteString prefix, ByteString id) {
        return Optional.ofNullable(member.state().store().get(prefix.concat(id)));
    }

    /** Returns 0 if the instance key does not exist. */
    long instanceRevision(ByteString id) {
        return DefinitionParser.isInstance(id) ? modRevision(servicePrefix, id) : 0;
    }

    /** Puts the status key, and puts or deletes the instance key. */
    CompletionStage<Outcome> write(ByteString id, long definitionRevision, long lease, CheckState state) {
        var txn = ifDefinition(id, definitionRevision).addSuccess(put(STATUSES.concat(id), state.toJson(), lease));
        if (state.passing()) txn.addSuccess(put(servicePrefix.concat(id), instanceValue(id), lease));
        else if (DefinitionParser.isInstance(id)) txn.addSuccess(delete(servicePrefix.concat(id)));
        return propose(txn);
    }

    /** Deletes the instance key and the outdated status key. Unlike {@link #write}, this needs no space. */
    CompletionStage<Outcome> withdraw(ByteString id, long definitionRevision) {
        return propose(ifDefinition(id, definitionRevision)
                .addSuccess(delete(STATUSES.concat(id)))
                .addSuccess(delete(servicePrefix.concat(id))));
    }

    /** Deletes the keys of checks that have no definition. */
    CompletionStage<Outcome> remove(Collection<ByteString> ids) {
        var txn = TxnRequest.newBuilder();
        for (var id : ids) txn.addSuccess(RequestOp.newBuilder().setRequestTxn(removal(id, modRevision(STATUSES, id))));
        return propose(txn);
    }

    /** Like {@link #remove(Collection)}, for a check whose status key may have been deleted together with its definition. */
    void remove(ByteString id, long instanceRevision) {
        propose(removal(id, instanceRevision));
    }

    /** Keeps an instance key that a client has written since. */
    private TxnRequest.Builder removal(ByteString id, long instanceRevision) {
        var txn = ifDefinition(id, 0).addSuccess(delete(STATUSES.concat(id)));
        if (!DefinitionParser.isInstance(id)) return txn;
        var instance = servicePrefix.concat(id);
        return txn.addSuccess(RequestOp.newBuilder()
                .setRequestTxn(ifModRevision(instance, instanceRevision).addSuccess(delete(instance))));
    }

    private CompletionStage<Outcome> propose(TxnRequest.Builder txn) {
        var request = InternalRaftRequest.newBuilder()
                .setHeader(Command.internalHeader(member.nextRequestId()))
                .setUnixMillis(member.state().proposalMillis())
                .setTxn(txn)
                .build();
        var outcome = new CompletableFuture<Outcome>();
        // A rejected entry would still fill the WAL.
        if (member.state().isBlockedByNoSpaceAlarm(request)) outcome.complete(Outcome.failure(EtcdError.NO_SPACE));
        else member.proposeInTerm(term, Command.of(request), outcome::complete);
        return outcome;
    }

    /** The value of etcd's Go package {@code naming}. */
    private static ByteString instanceValue(ByteString id) {
        var json = JsonNodeFactory.instance.objectNode();
        json.put("Op", 0).put("Addr", DefinitionParser.address(id)).putNull("Metadata");
        return ByteString.copyFromUtf8(json.toString());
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
