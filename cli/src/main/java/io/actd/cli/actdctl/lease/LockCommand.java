package io.actd.cli.actdctl.lease;

import io.actd.cli.actdctl.kv.GetCommand;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.grpc.client.RpcClient;
import io.actd.protocol.lock.LockGrpc;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.protocol.mvcc.KeyValue;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "lock",
        customSynopsis = "NAME [COMMAND...]",
        description = {
            "Acquires a named lock.",
            "",
            "Holds the lock until interrupted, or until COMMAND exits. COMMAND"
                    + " gets ETCD_LOCK_KEY and ETCD_LOCK_REV in its"
                    + " environment, and actdctl exits with its status.",
            "",
            "If actdctl is interrupted or cannot renew the lock, it ends COMMAND and"
                    + " its children before the lock can pass on. The exit status is then"
                    + " 128 plus the number of the signal, or " + LockCommand.LOCK_LOST + " if the lock was lost."
        },
        footer = {"", "Example:", "  actdctl lock backup -- ./backup --all"})
public final class LockCommand extends ClientCommand {
    /** No status of a command is mistaken for it, because those above 128 are reported as 255. */
    public static final int LOCK_LOST = 250;

    private static final int BY_SIGNAL = 128;

    @Option(names = "--ttl", description = "TTL of the lock's session, in seconds (default 10)")
    long ttlSeconds = 10;

    @Override
    protected void run() throws InterruptedException {
        if (args.isEmpty()) throw badArguments("lock takes a lock name argument and an optional command to execute");
        requireFormat("simple", "json", "protobuf", "fields");
        try (var session = new Session(client(), ttlSeconds, args.size() > 1)) {
            lock(session);
        }
    }

    private void lock(Session session) throws InterruptedException {
        var request = LockRequest.newBuilder()
                .setName(bytes(args.getFirst()))
                .setLease(session.lease())
                .build();
        var own =
                session.read(session.acquire(LockGrpc.getLockMethod(), request).getKey());
        session.hold(own.getKvs(0));
        if (args.size() > 1) {
            exitStatus = execute(session, own.getKvs(0));
            return;
        }
        withSharedOutput(new GetCommand()).print(own);
        flush();
        session.awaitEnd();
        throw CommandException.error("session expired");
    }

    /** Connects again, because the member may have stopped or the token may have expired while the command ran. */
    private void unlock(KeyValue lock) {
        try (var own = new RpcClient(client().settings())) {
            own.call(
                    LockGrpc.getUnlockMethod(),
                    UnlockRequest.newBuilder().setKey(lock.getKey()).build());
        }
    }

    private int execute(Session session, KeyValue lock) throws InterruptedException {
        try {
            var process = new ProcessBuilder(args.subList(1, args.size())).inheritIO();
            process.environment().put("ETCD_LOCK_KEY", lock.getKey().toStringUtf8());
            process.environment().put("ETCD_LOCK_REV", Long.toString(lock.getCreateRevision()));
            int code = new LockedProcess(session)
                    .run(process)
                    .orElseThrow(() -> new CommandException(LOCK_LOST, "session expired, so the command was stopped"));
            unlock(lock);
            if (code != 0) printError("Error: exit status " + code);
            return code > BY_SIGNAL ? 255 : code;
        } catch (IOException e) {
            unlock(lock);
            throw CommandException.error(String.valueOf(e.getMessage()));
        }
    }
}
