package io.actd.actors;

import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.jar.JarFile;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Hides the manifests of the jars from the actor systems that tests create. Each would parse them all to compare
 * Pekko's versions, which is half of the work of its start. JUnit finds this class through the service loader.
 */
public final class HiddenManifests implements BeforeAllCallback {
    private static final ClassLoader LOADER = new ClassLoader(HiddenManifests.class.getClassLoader()) {
        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            return name.equals(JarFile.MANIFEST_NAME) ? Collections.emptyEnumeration() : super.getResources(name);
        }
    };

    @Override
    public void beforeAll(ExtensionContext context) {
        Thread.currentThread().setContextClassLoader(LOADER);
    }
}
