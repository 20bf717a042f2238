{{/* The start of a pod template, up to the common fields of its spec. Takes (list $ COMPONENT ANNOTATIONS). */}}
{{- define "actd.pod" -}}
{{- $ := first . }}
{{- $component := index . 1 -}}
metadata:
  labels:
    {{- merge (include "actd.selector" (list $ $component) | fromYaml) $.Values.podLabels | toYaml | nindent 4 }}
  {{- with last . }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ include "actd.fullname" $ }}{{ if has $component (list "backup" "restore") }}-backup{{ end }}
  automountServiceAccountToken: false
  {{- /* A Service named etcd would add variables that look like flags. */}}
  enableServiceLinks: false
  securityContext: {{- toYaml $.Values.podSecurityContext | nindent 4 }}
  {{- range $field, $value := pick $.Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
  {{- if $value }}
  {{- dict $field $value | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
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
{{- $ := first . }}
{{- $repository := required "set image.repository to the repository that has actd's image" $.Values.image.repository -}}
image: "{{ $repository }}:{{ $.Values.image.tag | default $.Chart.AppVersion }}"
imagePullPolicy: {{ $.Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {{- toYaml $.Values.securityContext | nindent 2 }}
resources: {{- toYaml (last .) | nindent 2 }}
{{- end }}

{{/* The variables with which actdctl connects as root. Takes (list $ ENDPOINTS). */}}
{{- define "actd.clientEnv" -}}
{{- $ := first . -}}
- {name: ETCDCTL_ENDPOINTS, value: {{ last . | quote }}}
{{- if include "actd.tlsSecret" (list $ "client") }}
- {name: ETCDCTL_CACERT, value: /etc/actd/client-tls/ca.crt}
{{- end }}
{{- if $.Values.tls.client.requireClientCertificates }}
- {name: ETCDCTL_CERT, value: /etc/actd/client-tls/tls.crt}
- {name: ETCDCTL_KEY, value: /etc/actd/client-tls/tls.key}
{{- end }}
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

{{/* Takes a persistence value. */}}
{{- define "actd.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ .size }}}
{{- end }}
