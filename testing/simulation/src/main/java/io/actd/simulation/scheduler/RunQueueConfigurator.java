package io.actd.simulation.scheduler;

import com.typesafe.config.Config;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorCell;
import org.apache.pekko.dispatch.Dispatcher;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.Envelope;
import org.apache.pekko.dispatch.MessageDispatcher;
import org.apache.pekko.dispatch.MessageDispatcherConfigurator;
import org.apache.pekko.dispatch.sysmsg.SystemMessage;
import scala.concurrent.duration.Duration;
import scala.concurrent.duration.FiniteDuration;

/** Makes a dispatcher run its actors on the run queue of its process. The configuration names it as {@code type}. */
public final class RunQueueConfigurator extends MessageDispatcherConfigurator {
    private final MessageDispatcher dispatcher;

    /** Called by Pekko; the system's scheduler must be a {@link VirtualScheduler}. */
    public RunQueueConfigurator(Config config, DispatcherPrerequisites prerequisites) {
        super(config, prerequisites);
        this.dispatcher =
                new RunQueueDispatcher(this, config, ((VirtualScheduler) prerequisites.scheduler()).process());
    }

    @Override
    public MessageDispatcher dispatcher() {
        return dispatcher;
    }

    /** Delays the messages that an actor sends after blocking on its disk until the blocking ends. */
    private static final class RunQueueDispatcher extends Dispatcher {
        private final VirtualProcess process;

        RunQueueDispatcher(MessageDispatcherConfigurator configurator, Config config, VirtualProcess process) {
            super(
                    configurator,
                    config.getString("id"),
                    config.getInt("throughput"),
                    Duration.Zero(),
                    (id, threads) -> () -> process.executor(id),
                    FiniteDuration.create(
                            config.getDuration("shutdown-timeout", TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS));
            this.process = process;
        }

        @Override
        public void dispatch(ActorCell receiver, Envelope message) {
            process.afterBlocking(() -> super.dispatch(receiver, message));
        }

        @Override
        public void systemDispatch(ActorCell receiver, SystemMessage message) {
            process.afterBlocking(() -> super.systemDispatch(receiver, message));
        }
    }
}
