package io.actd.pekko;

import com.typesafe.config.ConfigException;
import io.actd.client.CallInterceptor;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;

/** Loads the classes of the setting {@code interceptors}. */
final class Interceptors {
    static final String EXAMPLE = "[\"com.example.StoreMetrics\"]";

    private Interceptors() {}

    /**
     * Finds the constructors without calling them.
     *
     * @throws ConfigException if a class is missing, is no interceptor, or has no suitable constructor
     */
    static List<Constructor<? extends CallInterceptor>> constructors(
            ExtendedActorSystem system, ActdSettings settings) {
        var loader = system.dynamicAccess().classLoader();
        return ActdSettings.read(
                settings.clientPath(), "interceptors", EXAMPLE, path -> settings.calls().interceptors().stream()
                        .<Constructor<? extends CallInterceptor>>map(name -> constructor(name, loader))
                        .toList());
    }

    /** Creates the interceptors for one client. */
    static List<CallInterceptor> create(ExtendedActorSystem system, ActdSettings settings) {
        return constructors(system, settings).stream()
                .map(constructor -> create(constructor, system))
                .toList();
    }

    private static Constructor<? extends CallInterceptor> constructor(String name, ClassLoader loader) {
        try {
            var type = Class.forName(name, false, loader).asSubclass(CallInterceptor.class);
            try {
                return type.getConstructor(ActorSystem.class);
            } catch (NoSuchMethodException e) {
                return type.getConstructor();
            }
        } catch (ClassNotFoundException e) {
            throw new IllegalArgumentException("there is no class " + name, e);
        } catch (ClassCastException e) {
            throw new IllegalArgumentException(name + " does not implement " + CallInterceptor.class.getName(), e);
        } catch (NoSuchMethodException e) {
            throw new IllegalArgumentException(
                    name + " needs a public constructor that takes nothing, or an " + ActorSystem.class.getName(), e);
        }
    }

    private static CallInterceptor create(Constructor<? extends CallInterceptor> constructor, ActorSystem system) {
        try {
            return constructor.getParameterCount() == 0 ? constructor.newInstance() : constructor.newInstance(system);
        } catch (ReflectiveOperationException e) {
            var cause = e instanceof InvocationTargetException ? e.getCause() : e;
            throw new IllegalStateException("cannot create the interceptor " + constructor.getName(), cause);
        }
    }
}
