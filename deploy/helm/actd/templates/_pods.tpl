{{/* The start of a pod template, up to the common fields of its spec. Takes (list $ COMPONENT ANNOTATIONS). */}}
{{- define "actd.pod" -}}
{{- $ := first . }}
{{- $component := index . 1 -}}
metadata:
  labels:
    {{- merge (include "actd.selector" . | fromYaml) $.Values.podLabels ($.Values.commonLabels | default dict) | toYaml | nindent 4 }}
  {{- with last . }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ include "actd.serviceAccount" (list $ $component) | quote }}
  automountServiceAccountToken: {{ $.Values.serviceAccount.automount }}
  {{- /* A Service named etcd would add variables that look like flags. */}}
  enableServiceLinks: false
  {{- /* In Helm 4.2, a parent chart's values cannot delete a default with null. */}}
  {{- $context := dict }}
  {{- range $field, $value := $.Values.podSecurityContext }}{{ if toString $value }}{{ $_ := set $context $field $value }}{{ end }}{{ end }}
  securityContext: {{- toYaml $context | nindent 4 }}
  {{- $pullSecrets := list }}
  {{- range concat ($.Values.global.imagePullSecrets | default list) ($.Values.imagePullSecrets | default list) }}
  {{- $pullSecrets = kindIs "string" . | ternary (dict "name" .) . | append $pullSecrets }}
  {{- end }}
  {{- $fields := pick $.Values "nodeSelector" "tolerations" "priorityClassName" "schedulerName" "runtimeClassName" "dnsConfig" "hostAliases" }}
  {{- include "actd.fields" (set $fields "imagePullSecrets" (uniq $pullSecrets)) | nindent 2 }}
  {{- if or $.Values.nodeAffinity (eq $component "member") }}
  affinity:
    {{- with $.Values.nodeAffinity }}
    nodeAffinity: {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- if eq $component "member" }}
    {{- $members := dict "matchLabels" (include "actd.selector" (list $ "member") | fromYaml) }}
    {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $members }}
    podAntiAffinity:
      {{- if eq $.Values.podAntiAffinity "required" }}
      requiredDuringSchedulingIgnoredDuringExecution: {{- list $term | toYaml | nindent 8 }}
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm: {{- toYaml $term | nindent 12 }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

{{/* The common fields of a container. Takes (list $ RESOURCES). */}}
{{- define "actd.container" -}}
{{- $ := first . -}}
image: {{ include "actd.image" $ | quote }}
imagePullPolicy: {{ $.Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{- toYaml $.Values.securityContext | nindent 2 }}
resources: {{- toYaml (last .) | nindent 2 }}
{{- end }}

{{/* The client port serves no probes until the member has reached a quorum, so they use the metrics port. */}}
{{- define "actd.probes" -}}
startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 120}
livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 5, timeoutSeconds: 5}
{{- end }}

{{/* The user's containers, which may contain templates. Takes (list $ CONTAINERS). */}}
{{- define "actd.extraContainers" -}}
{{ with last . }}{{ tpl (toYaml .) (first $) }}{{ end }}
{{- end }}

{{/*
The field initContainers of a Job. It has the sidecars too, because Kubernetes stops them there when the Job is done.
Takes (list $ VALUES), where VALUES has initContainers and sidecars.
*/}}
{{- define "actd.jobInitContainers" -}}
{{- $containers := (last .).initContainers | default list }}
{{- range (last .).sidecars }}{{ $containers = merge (dict "restartPolicy" "Always") . | append $containers }}{{ end }}
{{- with include "actd.extraContainers" (list (first .) $containers) -}}
initContainers: {{- nindent 2 . }}
{{- end }}
{{- end }}

{{/* Helm forgets the Job of a failed upgrade. With this owner, Kubernetes deletes the Job when the release is uninstalled. */}}
{{- define "actd.jobOwner" -}}
{{- with (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "actd.fullname" .)).metadata -}}
ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: {{ quote .name }}, uid: {{ quote .uid }}}]
{{- end }}
{{- end }}

{{/* The variables with which actdctl connects, without a user. Takes (list $ ENDPOINTS). */}}
{{- define "actd.connectionEnv" -}}
{{- $ := first . -}}
- {name: ETCDCTL_ENDPOINTS, value: {{ last . | quote }}}
{{- if include "actd.tlsSecret" (list $ "client") }}
- {name: ETCDCTL_CACERT, value: /etc/actd/client-tls/ca.crt}
{{- end }}
{{- if $.Values.tls.client.requireClientCertificates }}
- {name: ETCDCTL_CERT, value: /etc/actd/client-tls/tls.crt}
- {name: ETCDCTL_KEY, value: /etc/actd/client-tls/tls.key}
{{- end }}
{{- end }}

{{/* The variables with which actdctl connects as root. Takes (list $ ENDPOINTS). */}}
{{- define "actd.clientEnv" -}}
{{- $ := first . -}}
{{ include "actd.connectionEnv" . }}
{{- if $.Values.auth.enabled }}
- {name: ETCDCTL_USER, value: root}
- name: ETCDCTL_PASSWORD
  valueFrom: {secretKeyRef: {name: {{ include "actd.rootSecret" $ | quote }}, key: password}}
{{- end }}
{{- end }}

{{/* The mounts and volumes for actd.clientEnv and the JVM. */}}
{{- define "actd.clientMounts" -}}
- {name: tmp, mountPath: /tmp}
{{- if include "actd.tlsSecret" (list . "client") }}
- {name: client-tls, mountPath: /etc/actd/client-tls, readOnly: true}
{{- end }}
{{- end }}

{{- define "actd.clientVolumes" -}}
- {name: tmp, emptyDir: {}}
{{- with include "actd.tlsSecret" (list . "client") }}
- {name: client-tls, secret: {secretName: {{ quote . }}}}
{{- end }}
{{- end }}

{{/* The mount and the volume with the password of actd.backupUser. */}}
{{- define "actd.backupUserMount" -}}
- {name: backup-user, mountPath: /etc/actd/backup-user, readOnly: true}
{{- end }}

{{- define "actd.backupUserVolume" -}}
- {name: backup-user, secret: {secretName: {{ .Values.backup.passwordSecret | default (print (include "actd.fullname" .) "-backup-user") | quote }}}}
{{- end }}

{{/* The volume at /backup, which for S3 holds only what is not uploaded yet, and the extra ones. Takes (list $ LOCATION). */}}
{{- define "actd.backupVolumes" -}}
{{- $ := first . -}}
- name: backup
  {{- if hasPrefix "s3://" (last .) }}
  emptyDir: {}
  {{- else }}
  persistentVolumeClaim:
    claimName: {{ $.Values.backup.persistence.existingClaim | default (print (include "actd.fullname" $) "-backup") | quote }}
  {{- end }}
{{- with $.Values.backup.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The annotations of a claim that outlives the release, for actd.metadata. */}}
{{- define "actd.keep" -}}
annotations:
  helm.sh/resource-policy: keep
  argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end }}

{{/* Takes a persistence value. */}}
{{- define "actd.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .size }}}
{{- end }}
