# The source of a standby in chart-test, with a container for its clients.
apiVersion: v1
kind: Service
metadata: {name: etcd}
spec: {clusterIP: None, selector: {app: etcd}}
---
apiVersion: v1
kind: Pod
metadata: {name: etcd-0, labels: {app: etcd}}
spec:
  hostname: etcd-0
  subdomain: etcd
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
  volumes: [{name: tls, secret: {secretName: tls}}, {name: data, emptyDir: {}}]
  containers:
    - name: etcd
      image: SOURCE_IMAGE
      args:
        - --data-dir=/data/etcd
        - --listen-client-urls=https://0.0.0.0:2379
        - --advertise-client-urls=https://etcd-0.etcd:2379
        - --listen-peer-urls=http://127.0.0.1:2380
        - --cert-file=/tls/tls.crt
        - --key-file=/tls/tls.key
        - --trusted-ca-file=/tls/ca.crt
        - --client-cert-auth
        - --bcrypt-cost=4
      securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: tls, mountPath: /tls}, {name: data, mountPath: /data}]
    - name: client
      image: ACTD_IMAGE
      command: [sleep, infinity]
      env:
        - {name: ETCDCTL_ENDPOINTS, value: "https://etcd-0.etcd:2379"}
        - {name: ETCDCTL_CACERT, value: /tls/ca.crt}
        - {name: ETCDCTL_CERT, value: /tls/tls.crt}
        - {name: ETCDCTL_KEY, value: /tls/tls.key}
        - {name: ETCDCTL_DIAL_TIMEOUT, value: 10s}
      securityContext: *restricted
      volumeMounts: [{name: tls, mountPath: /tls}]
