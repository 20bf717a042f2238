package io.actd.extensions.api;

import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfig;
import io.actd.requests.RequestProcessor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A member that has opened its store.
 *
 * @param restarted whether the data directory existed before this start
 * @param nodeStatus may block
 * @param reopen has the member stop, and start again from its files in this process; takes the reason for the log
 */
public record OpenedMember(
        ActorSystem<?> system,
        MemberConfig config,
        MemberApi api,
        RequestProcessor processor,
        boolean restarted,

        Supplier<NodeStatus> nodeStatus,
        Consumer<String> reopen) {}
