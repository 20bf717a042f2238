# What a platform team adds. Each value may be added to an existing release.
global: {imageRegistry: "mirror.invalid:5000", imagePullSecrets: [mirror, {name: other}], storageClass: ignored}
imagePullSecrets: [{name: mirror}]
commonLabels: {team: storage, empty: "", app.kubernetes.io/name: ignored}
commonAnnotations: {owner: storage, helm.sh/resource-policy: ignored}
serviceAccount: {name: storage, annotations: {a: b}, automount: true}
extraDeploy:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: "{{ .Release.Name }}-extra", labels: {team: storage, empty: ""}, annotations: {owner: storage}}
initContainers: &init
  - name: prepare
    image: "{{ .Values.global.imageRegistry }}/actd:prepare"
    securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
sidecars: &sidecars
  - name: proxy
    image: "{{ .Values.global.imageRegistry }}/actd:proxy"
    securityContext: *restricted
extraEnvFrom: [{secretRef: {name: extra}}]
startupProbe: {failureThreshold: 720}
terminationGracePeriodSeconds: 120
topologySpreadConstraints: [{topologyKey: example.com/rack, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}]
schedulerName: other
dnsConfig: {options: [{name: ndots, value: "2"}]}
hostAliases: [{ip: 192.0.2.1, hostnames: [s3.invalid]}]
service:
  type: LoadBalancer
  labels: {a: b}
  nodePort: 32379
  loadBalancerClass: example.com/internal
  loadBalancerSourceRanges: [192.0.2.0/24]
  externalTrafficPolicy: Local
  trafficDistribution: PreferClose
networkPolicy: {clientsFrom: [{ipBlock: {cidr: 10.0.0.0/8}}], extraIngress: [{ports: [{port: 9000}]}]}
setup:
  env: [{name: A, value: b}]
  envFrom: [{secretRef: {name: extra}}]
  extraVolumes: [{name: extra, emptyDir: {}}]
  extraVolumeMounts: [{name: extra, mountPath: /extra}]
  initContainers: *init
  sidecars: *sidecars
backup: {enabled: true, initContainers: *init, sidecars: *sidecars}
monitoring:
  podMonitor:
    relabelings: [{targetLabel: cluster, replacement: a}]
    metricRelabelings: [{action: drop, sourceLabels: [__name__], regex: go_.*}]
  dashboard: {annotations: {grafana_folder: Databases}}
