package io.actd.client.recipes;

import static java.util.Objects.requireNonNull;

import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Store;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Settings that can change at run time.
 *
 * <pre>{@code
 * var config = new LiveConfiguration(store, "config/shop/");
 * Supplier<Long> limit = config.setting("limit", 10L, Long::parseLong);
 * ...
 * if (orders > limit.get()) ...   // the current value of the key config/shop/limit
 * }</pre>
 */
public final class LiveConfiguration implements AutoCloseable {
    private static final String SEPARATORS = "/.:-_";

    private final TreeCache cache;
    private final String prefix;
    private final List<Setting<?>> settings = new CopyOnWriteArrayList<>();

    /**
     * Follows all keys under {@code prefix}; the rest of a key is the setting's name.
     *
     * @param prefix a slash is appended, unless it is empty or ends with one of the separators {@code / . : - _}
     */
    public LiveConfiguration(Store store, String prefix) {
        boolean complete = requireNonNull(prefix, "prefix").isEmpty()
                || SEPARATORS.indexOf(prefix.charAt(prefix.length() - 1)) >= 0;
        this.prefix = complete ? prefix : prefix + "/";
        this.cache = new TreeCache(store, Keys.prefix(this.prefix));
        cache.onChange(
                change -> { // the first listener, so that all others see the new value
                    for (var setting : settings) {
                        if (change.key().toString().equals(setting.key)) setting.read(cache);
                    }
                });
    }

    /** The current text of a setting. */
    public Optional<String> get(String name) {
        return cache.get(prefix + name).map(KeyValue::asString);
    }

    /**
     * Returns a supplier of the setting's latest valid value. If the parser rejects a text, that is logged and the
     * previous value is kept.
     *
     * @param fallback the value while the key does not exist
     */
    public <T> Supplier<T> setting(String name, T fallback, Function<String, T> parser) {
        var setting = new Setting<>(prefix + name, fallback, parser);
        settings.add(setting);
        setting.read(cache);
        return setting;
    }

    /** Calls {@code listener} with the name of each setting that changes. */
    public void onChange(java.util.function.Consumer<String> listener) {
        cache.onChange(change -> listener.accept(change.key().toString().substring(prefix.length())));
    }

    /** Stops following the store. Settings keep their last values. */
    @Override
    public void close() {
        cache.close();
    }

    private static final class Setting<T> implements Supplier<T> {
        private final String key;
        private final T fallback;
        private final Function<String, T> parser;
        private volatile T value;

        Setting(String key, T fallback, Function<String, T> parser) {
            this.key = key;
            this.fallback = fallback;
            this.parser = parser;
            this.value = fallback;
        }

        /** Synchronized, so that the last call sets the newest value. */
        synchronized void read(TreeCache cache) {
            var keyValue = cache.get(key);
            try {
                value = keyValue.isEmpty()
                        ? fallback
                        : parser.apply(keyValue.get().asString());
            } catch (RuntimeException e) {
                System.getLogger("io.actd.client")
                        .log(Level.WARNING, "invalid value of " + key + ", keeping " + value + ": " + e);
            }
        }

        @Override
        public T get() {
            return value;
        }
    }
}
