# A three-member actd cluster: kubectl apply -f actd.yaml. Clients use http://actd:2379.
apiVersion: v1
kind: Service
metadata:
  name: actd
  labels: {app.kubernetes.io/name: actd}
spec:
  selector: {app.kubernetes.io/name: actd}
  ports:
    - {name: client, port: 2379, targetPort: client}
---
# Gives each member a stable DNS name, which resolves before the member is ready.
apiVersion: v1
kind: Service
metadata:
  name: actd-members
  labels: {app.kubernetes.io/name: actd}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: actd}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
---
# Three members keep their quorum with one member down.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: actd
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: actd}
---
# The client port is open to all pods; the peer port only to members.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: actd
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: actd}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: client}
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: actd}
      ports:
        - {port: peer}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: actd
  labels: {app.kubernetes.io/name: actd}
  annotations:
    # The tag is immutable, and a member must be able to start while the registry is down.
    kube-score/ignore: container-image-pull-policy
spec:
  serviceName: actd-members
  replicas: 3
  # Bootstrap needs all members running. Rolling updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # Lets clients reconnect to a restarted member before the next one stops.
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: actd}
  template:
    metadata:
      labels: {app.kubernetes.io/name: actd}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "2379"
    spec:
      automountServiceAccountToken: false
      # Covers the preStop hook, the leadership transfer and open calls (docs/how-to/rolling-restart.md).
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: actd}
      containers:
        - name: actd
          image: registry.example.com/actd:0.1.0
          env:
            - name: ETCD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: ETCD_DATA_DIR, value: /data/actd}
            # Keeps one hour of history. Without compaction, a steady writer fills the quota.
            - {name: ETCD_AUTO_COMPACTION_RETENTION, value: 1h}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
            - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "http://$(ETCD_NAME).actd-members:2379"}
            - {name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://$(ETCD_NAME).actd-members:2380"}
            - name: ETCD_INITIAL_CLUSTER
              value: actd-0=http://actd-0.actd-members:2380,actd-1=http://actd-1.actd-members:2380,actd-2=http://actd-2.actd-members:2380
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
          # The heap may use half of the limit, and keys and leases 30 % of the heap: 300 MiB, or about 4 million keys of 60 bytes.
          # With values of 500 bytes, these also fill the default quota of 2 GiB. Raise both together (docs/operations/sizing.md).
          resources:
            requests: {cpu: 500m, memory: 2Gi, ephemeral-storage: 100Mi}
            limits: {cpu: "2", memory: 2Gi, ephemeral-storage: 1Gi}
          # Keeps accepting connections until the pod has left the Service on all nodes.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          # Allows ten minutes for loading a large store.
          startupProbe:
            httpGet: {path: /livez, port: client}
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /livez, port: client}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: client}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
