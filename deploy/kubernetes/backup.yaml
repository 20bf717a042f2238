# Continuous backup of the actd cluster: kubectl apply -f backup.yaml
apiVersion: v1
kind: Service
metadata:
  name: actd-backup
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: actd-backup}
---
# Only the metrics port is open.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: actd-backup
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: actd-backup}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: metrics}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: actd-backup
  labels: {app.kubernetes.io/name: actd-backup}
  annotations:
    # The tag is immutable, and the backup must be able to start while the registry is down.
    kube-score/ignore: container-image-pull-policy
spec:
  serviceName: actd-backup
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: actd-backup}
  template:
    metadata:
      labels: {app.kubernetes.io/name: actd-backup}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "2389"
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: backup
          image: registry.example.com/actd:0.1.0
          command: [actdctl, backup, run, /backup, --keep, "24h,7d,4w", --metrics-address, "0.0.0.0:2389"]
          ports:
            - {name: metrics, containerPort: 2389}
          env:
            - {name: ETCDCTL_ENDPOINTS, value: "actd-0.actd-members:2379,actd-1.actd-members:2379,actd-2.actd-members:2379"}
          resources:
            requests: {cpu: 100m, memory: 256Mi, ephemeral-storage: 100Mi}
            limits: {cpu: "1", memory: 1Gi, ephemeral-storage: 1Gi}
          # Fails if nothing was written for two minutes. An idle backup still records progress every two seconds.
          readinessProbe:
            exec:
              command: [sh, -c, 'test -n "$(find /backup -name "*.changes.part" -mmin -2)"']
            periodSeconds: 30
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: backup, mountPath: /backup}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: backup
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 50Gi}
