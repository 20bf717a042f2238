package io.actd.requests;

import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The observers that the listeners have returned for one call, as a single observer. */
final class Observers implements CallListener.Observer {
    static final Observers NONE = new Observers(List.of());

    private final List<CallListener.Observer> all;

    private Observers(List<CallListener.Observer> all) {
        this.all = all;
    }

    static Observers begin(List<CallListener> listeners, RpcMethod<?> method, Call call) {
        var all = new ArrayList<CallListener.Observer>(listeners.size());
        for (var listener : listeners) {
            var observer = listener.onBegin(method, call);
            if (observer != null) all.add(observer);
        }
        return new Observers(all);
    }

    /** Returns a stage that waits for both. Null stands for a stage that is complete. */
    static @Nullable CompletionStage<?> both(@Nullable CompletionStage<?> first, @Nullable CompletionStage<?> second) {
        if (first == null) return second;
        return second == null ? first : first.thenCompose(done -> second);
    }

    @Override
    public @Nullable CompletionStage<?> onRequest(Message request) {
        CompletionStage<?> wait = null;
        for (var observer : all) wait = both(wait, observer.onRequest(request));
        return wait;
    }

    @Override
    public void onResponse(ResponseBody response) {
        for (var observer : all) observer.onResponse(response);
    }

    @Override
    public void onWatchCount(int watches) {
        for (var observer : all) observer.onWatchCount(watches);
    }

    @Override
    public void onEnd(GrpcStatus status) {
        for (var observer : all) observer.onEnd(status);
    }
}
