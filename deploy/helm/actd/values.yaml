# See docs/operations/kubernetes.md.

# A parent chart shares these with its subcharts. The chart ignores all other global values.
global:
  # Takes precedence over image.registry.
  imageRegistry: ""
  # Names of Secrets, or objects such as {name: registry}. They are added to imagePullSecrets.
  imagePullSecrets: []

image:
  # Replaces the registry in the repository, or is put before a repository that names none.
  registry: ""
  # Required: the repository to which you pushed actd's image.
  repository: ""
  # Empty: the chart's appVersion. May end with @sha256:DIGEST.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The label app.kubernetes.io/name. Empty: actd. It is part of the selectors, so it cannot be changed for an existing release.
nameOverride: ""
# The name of the objects. Empty: the release name, followed by -actd (or nameOverride) unless it contains that.
fullnameOverride: ""
clusterDomain: cluster.local

# For all objects and pods. They do not replace the chart's own labels, and are not added to selectors or to the members' volumes.
commonLabels: {}
# For all objects, but not for pods.
commonAnnotations: {}
# Further objects of the release, each as an object or as a string. They may contain templates.
extraDeploy: []

# The account of the members and the setup Job.
serviceAccount:
  # If false, the chart creates no account, and the backup uses this one unless backup.existingServiceAccount is set.
  create: true
  # Empty: the name of the objects, or "default" if create is false.
  name: ""
  annotations: {}
  # Whether all pods get a token for the Kubernetes API. actd needs none, but a sidecar may.
  automount: false
rbac:
  # If false, you must allow the account to get nodes where the members read their zone from the node (zones.source).
  create: true

# The number of members. Those beyond membership.voters are read replicas.
replicaCount: 3

# A Job applies these settings at each upgrade, without a restart.
membership:
  voters: 3
  leaderZone: ""
  voterGracePeriod: 1m
  replicaGracePeriod: 1h

# Further server flags, by name (docs/reference/flags.md). An unknown flag, or one that the chart sets, fails the installation.
flags:
  # Without compaction, a steady writer fills the quota.
  auto-compaction-retention: 1h

zones:
  enabled: true
  topologyKey: topology.kubernetes.io/zone
  # DoNotSchedule enforces the spread, and excludes nodes without the label.
  whenUnsatisfiable: ScheduleAnyway
  # How a member learns its zone.
  #   pod:  from the label that Kubernetes 1.35 and newer copies from the node to the pod.
  #   node: an init container reads the node, for which the chart creates a ClusterRole.
  #   auto: pod if the Kubernetes version and the topologyKey allow it, otherwise node.
  source: auto

# Each side takes either a Secret with tls.crt, tls.key and ca.crt, or a cert-manager issuer such as {name: ca, kind: ClusterIssuer}.
tls:
  # With neither, clients use plain HTTP.
  client:
    existingSecret: ""
    issuerRef: {}
    # Further names for the certificate from cert-manager.
    extraDnsNames: []
    requireClientCertificates: false
    # The URI name in this certificate, such as a SPIFFE ID. The chart requests it from cert-manager.
    uri: ""
    # The next three need requireClientCertificates (docs/operations/workload-identity.md).
    # Which name in a client's certificate is the user: cn, uri or uri-or-cn. Empty: cn.
    userFrom: ""
    # Only certificates with one of these URIs, or with uri, can connect. A final /* stands for all paths below. Empty: all of the CA.
    allowedUris: []
    # Whether a certificate also logs in to the JSON gateway and the plain HTTP API.
    httpLogin: false
  # With neither, peers use self-signed certificates, and only the peer secret authenticates them.
  peer:
    existingSecret: ""
    issuerRef: {}
    # As for the clients.
    uri: ""
    allowedUris: []

peerSecret:
  # A Secret with the key "secret", of at least 32 random characters. Empty: generated once. Set it if you deploy with helm template.
  existingSecret: ""

auth:
  # The members create the user root, and never serve without authentication.
  enabled: false
  # A Secret with root's password under the key "password". Empty: generated once. Set it if you deploy with helm template.
  existingSecret: ""

# The members accept the tokens of one OpenID Connect issuer (docs/operations/oidc.md). Needs auth.enabled.
oidc:
  # The https URL in the claim iss. Empty: none, or with serviceAccounts, https://kubernetes.default.svc.CLUSTER_DOMAIN.
  issuer: ""
  # The issuer is this Kubernetes cluster. The members get a token for its API server, and fetch the keys there.
  serviceAccounts: false
  # Required with an issuer. Choose one that no other service or release uses.
  audiences: []
  # Each is like {role: app, claims: {groups: developers}}. A change restarts no pod.
  rules: []
  # A ConfigMap with the issuer's CA under the key ca.crt. Empty: the JVM's trust store.
  caConfigMap: ""

auditLog:
  # The members write the audit log to stdout. The flags audit-log-kinds and audit-log-prefixes select the requests.
  enabled: false

# A new release follows a running etcd or actd, its source, until it takes over. If the source has authentication, set auth.enabled,
# and put the password of the source's root in auth.existingSecret.
standby:
  # The client URLs of all members of the source. Empty: an ordinary cluster.
  endpoints: []
  # Lets clients move to this release before it takes over.
  forwardWrites: false
  # A Secret with the source's CA under the key ca.crt, and a client certificate for it under tls.crt and tls.key.
  existingSecret: ""
  # If false, that Secret needs only ca.crt.
  clientCertificate: true
  # The user as which the members log in to the source, such as one with the role actd:standby. Empty: root, if auth.enabled is set.
  user: ""
  # A Secret with that user's password under the key "password".
  passwordSecret: ""

# Kubernetes does not allow changing these for an existing StatefulSet.
persistence:
  size: 10Gi
  # Empty: the default class.
  storageClass: ""
  labels: {}
  annotations: {}

# The heap may use half of the memory limit, and keys and leases half of the heap: 512 MiB, or about 10 million keys with long common prefixes.
# A store of more than 2 GiB also needs a larger quota and a larger volume (docs/operations/sizing.md).
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

service:
  type: ClusterIP
  labels: {}
  annotations: {}
  # These are fields of the Service. An empty value or 0 leaves the default of Kubernetes.
  nodePort: 0
  loadBalancerClass: ""
  loadBalancerSourceRanges: []
  externalTrafficPolicy: ""
  trafficDistribution: ""
  # Further ports of the members, such as {name: dns, port: 8600, protocol: UDP}.
  extraPorts: []

podDisruptionBudget:
  enabled: true

# Only members reach the peer port. The lists hold NetworkPolicy peers; an empty one admits everybody.
networkPolicy:
  enabled: true
  # Without auth.enabled or client certificates, an empty list admits only the pods of this namespace.
  clientsFrom: []
  metricsFrom: []
  # Further ingress rules for the members, such as for the port of a sidecar.
  extraIngress: []
  egress:
    # The members can then reach only each other, port 53 for DNS, and what the two lists of egress rules allow.
    enabled: false
    # For the OIDC issuer, such as {to: [{ipBlock: {cidr: 192.0.2.7/32}}], ports: [{port: 443}]}.
    issuer: []
    # For the source of a standby, for the API server if the members read their zone from the node, and for sidecars.
    extra: []

# For the members.
podAnnotations: {}
# Whether members must be on different nodes: preferred or required.
podAntiAffinity: preferred
# In addition to the spread over the zones. A constraint without a labelSelector selects the members.
topologySpreadConstraints: []
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
# Further containers. They may contain templates, such as image: "{{ .Values.global.imageRegistry }}/fluent-bit:4.0".
initContainers: []
sidecars: []
# Each changes the timing of a probe, for example {failureThreshold: 720}. By default, /livez must respond within ten minutes of the start.
startupProbe: {}
livenessProbe: {}
readinessProbe: {}
terminationGracePeriodSeconds: 90

# For all pods.
podLabels: {}
nodeSelector: {}
nodeAffinity: {}
tolerations: []
priorityClassName: ""
schedulerName: ""
runtimeClassName: ""
dnsConfig: {}
hostAliases: []
# Where the platform assigns the IDs, set the three numbers to "".
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

# The Job that applies the membership settings, and adds backup.user and monitoring.user.
setup:
  podAnnotations: {}
  env: []
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  initContainers: []
  # Kubernetes stops them when the Job is done.
  sidecars: []
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 256Mi}

backup:
  enabled: false
  # A directory on the volume at /backup, or s3://BUCKET/PREFIX.
  destination: /backup/actd
  # Empty: keep everything.
  keep: 24h,7d,4w
  snapshotEvery: 24h
  # The setup Job adds this user with only the role actd:backup, and the backup logs in as it. Needs auth.enabled. Empty: root.
  user: ""
  # A Secret with that user's password under the key "password". Empty: generated once. Set it if you deploy with helm template.
  passwordSecret: ""
  # Public keys of age, such as age1ql3z... A destination has either plain files or encrypted ones (docs/operations/encryption.md).
  encryptTo: []
  # Further arguments of actdctl backup run.
  extraArgs: []
  # The limit is that of a member, because the verification before a restore loads the store in this pod.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 2Gi}
  # A restore uses the following values too.
  persistence:
    existingClaim: ""
    size: 50Gi
    storageClass: ""
    labels: {}
    annotations: {}
  # For S3: AWS_REGION, AWS_ENDPOINT_URL and the credentials, or annotations for a web identity.
  env: []
  envFrom: []
  serviceAccountAnnotations: {}
  # An account to use instead of the one that the chart creates for the backup.
  existingServiceAccount: ""
  podAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []
  initContainers: []
  sidecars: []

restore:
  # A backup's destination, or a snapshot /backup/NAME.db[.age]. While it is set, no member runs, and a Job fills the first member's volume.
  from: ""
  # Further arguments of the restore, such as [--at=2026-12-19T10:42:30].
  extraArgs: []
  # For an encrypted backup: a Secret with the private keys under the key "key". Only the restore mounts it.
  decryptionSecret: ""
  # Empty: those of a member. A decrypted snapshot is kept in memory, and counts against the limit.
  resources: {}

# The labels are those by which your Prometheus Operator or Grafana selects the object.
monitoring:
  # The name in the client certificate of Prometheus. The setup Job gives this user the role actd:monitor, and the members also serve
  # metrics with TLS on port 2382. Needs auth.enabled and tls.client.requireClientCertificates.
  user: ""
  podMonitor:
    enabled: false
    # A Secret with the certificate of monitoring.user under tls.crt and tls.key, and the members' CA under ca.crt. Empty: no login.
    certificateSecret: ""
    interval: 30s
    labels: {}
    # The alerts need the labels job and instance as the chart sets them.
    relabelings: []
    metricRelabelings: []
  # Needs the PodMonitor.
  prometheusRule:
    enabled: false
    labels: {}
    # Added to each alert.
    alertLabels: {}
    disabledAlerts: []
    # The URL at which your team reads docs/operations/alerts.md. The runbook_url of each alert adds the anchor of its section.
    # Empty: runbook_url is the path of that page in the release archive.
    runbookUrl: ""
  # Also sets the flag metrics to extensive, unless you set it in flags. The members restart for that.
  dashboard:
    enabled: false
    labels: {grafana_dashboard: "1"}
    # Such as {grafana_folder: Databases}.
    annotations: {}
