/** Tests the Helm chart, the images and the monitoring files with Kubernetes, Helm, Prometheus and real members. */
@NullMarked
package io.actd.multijvm.kubernetes;

import org.jspecify.annotations.NullMarked;
