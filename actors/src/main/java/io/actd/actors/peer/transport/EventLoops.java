package io.actd.actors.peer.transport;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.util.concurrent.Executor;

/** Creates the event loops for peers and for clients, whose tasks must not keep their sockets unread. */
public final class EventLoops {
    /**
     * How long an event loop runs tasks, such as writes and actors, before it reads again. Netty's default is a second.
     */
    private static final long TASK_QUANTUM_MILLIS = 1;

    private EventLoops() {}

    /** Returns a group of daemon threads with this name, each of which starts with its first task. */
    public static EventLoopGroup create(int threads, String name) {
        return new MultiThreadIoEventLoopGroup(
                threads, new DefaultThreadFactory(name, true), NioIoHandler.newFactory()) {
            @Override
            protected IoEventLoop newChild(Executor executor, IoHandlerFactory io, Object... unused) {
                return new SingleThreadIoEventLoop(
                        this, executor, io, Integer.MAX_VALUE, RejectedExecutionHandlers.reject(), TASK_QUANTUM_MILLIS);
            }
        };
    }
}
