fullnameOverride: the-longest-name-that-the-chart-accepts-is-46c
imagePullSecrets: [{name: registry}]
clusterDomain: example.internal
replicaCount: 32
membership: {voters: 5, leaderZone: b}
zones: {source: node, topologyKey: example.com/rack, whenUnsatisfiable: DoNotSchedule}
tls:
  client: {existingSecret: client}
  peer: {existingSecret: peer}
peerSecret: {existingSecret: shared}
auth: {enabled: true, existingSecret: root}
flags: {listen-dns-urls: "dns://0.0.0.0:8600", log-rotation-config-json: '{"maxsize": 1}'}
persistence: {storageClass: fast, labels: {a: b}, annotations: {a: b}}
service:
  type: LoadBalancer
  annotations: {a: b}
  extraPorts: [{name: dns, port: 8600, protocol: UDP}, {name: dns-tcp, port: 8600}]
networkPolicy:
  clientsFrom: [{podSelector: {matchLabels: {a: b}}}]
  metricsFrom: [{namespaceSelector: {matchLabels: {a: b}}}]
podAnnotations: {a: b}
podLabels: {a: b}
podAntiAffinity: required
extraEnv: [{name: ACTD_JAVA_OPTS, value: -Xmx1g}]
extraVolumes: [{name: jwt, secret: {secretName: jwt}}]
extraVolumeMounts: [{name: jwt, mountPath: /jwt}]
nodeSelector: {a: b}
nodeAffinity:
  requiredDuringSchedulingIgnoredDuringExecution:
    nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]
tolerations: [{key: a, operator: Exists}]
priorityClassName: high
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
setup: {podAnnotations: {a: b}}
backup:
  enabled: true
  destination: s3://bucket/prefix
  extraArgs: [--upload-every=10s]
  env: [{name: AWS_REGION, value: eu-west-1}]
  envFrom: [{secretRef: {name: s3}}]
  serviceAccountAnnotations: {a: b}
  podAnnotations: {a: b}
  extraVolumes: [{name: ca, configMap: {name: ca}}]
  extraVolumeMounts: [{name: ca, mountPath: /ca}]
monitoring:
  podMonitor: {enabled: true, labels: {a: b}}
  prometheusRule: {enabled: true, labels: {a: b}, alertLabels: {team: a}, disabledAlerts: [ActdSlowDisk]}
