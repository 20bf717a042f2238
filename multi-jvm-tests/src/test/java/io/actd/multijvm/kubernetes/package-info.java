/** Tests the Helm chart and the monitoring files with Helm, kube-apiserver, Prometheus and real members, but without a kubelet. */
@NullMarked
package io.actd.multijvm.kubernetes;

import org.jspecify.annotations.NullMarked;
