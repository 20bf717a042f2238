{{- define "actd.fullname" -}}
{{ .Values.fullnameOverride | default (contains "actd" .Release.Name | ternary .Release.Name (print .Release.Name "-actd")) }}
{{- end }}

{{/* Takes (list $ COMPONENT). */}}
{{- define "actd.selector" -}}
app.kubernetes.io/name: actd
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* The namespace and the labels of an object. Takes (list $ COMPONENT). */}}
{{- define "actd.metadata" -}}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "actd.labels" . | nindent 2 }}
{{- end }}

{{/* Takes (list $ COMPONENT). */}}
{{- define "actd.labels" -}}
{{- $ := first . -}}
{{ include "actd.selector" . }}
app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ $.Release.Service }}
helm.sh/chart: {{ print $.Chart.Name "-" $.Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The name of the headless Service. Each member has a name below it, which outlives its IP address. */}}
{{- define "actd.domain" -}}
{{ include "actd.fullname" . }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Unique in the Kubernetes cluster: the cluster token, and the members' job in Prometheus. */}}
{{- define "actd.id" -}}
{{ .Release.Namespace }}/{{ include "actd.fullname" . }}
{{- end }}

{{/* The Secret with the certificate; empty if there is none. Takes (list $ "client") or (list $ "peer"). */}}
{{- define "actd.tlsSecret" -}}
{{- $tls := get (first .).Values.tls (last .) }}
{{- if $tls.issuerRef }}{{ include "actd.fullname" (first .) }}-{{ last . }}-tls{{ else }}{{ $tls.existingSecret }}{{ end }}
{{- end }}

{{- define "actd.clientScheme" -}}
http{{ if include "actd.tlsSecret" (list . "client") }}s{{ end }}
{{- end }}

{{- define "actd.serviceUrl" -}}
{{ include "actd.clientScheme" . }}://{{ include "actd.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:2379
{{- end }}

{{/* Takes (list $ POD). */}}
{{- define "actd.clientUrl" -}}
{{ include "actd.clientScheme" (first .) }}://{{ last . }}.{{ include "actd.domain" (first .) }}:2379
{{- end }}

{{/* Takes (list $ POD). */}}
{{- define "actd.peerUrl" -}}
https://{{ last . }}.{{ include "actd.domain" (first .) }}:2380
{{- end }}

{{- define "actd.rootSecret" -}}
{{ .Values.auth.existingSecret | default (print (include "actd.fullname" .) "-root") }}
{{- end }}

{{/* The number of members that should run now. */}}
{{- define "actd.replicas" -}}
{{ if .Values.restore.from }}0{{ else }}{{ .Values.replicaCount }}{{ end }}
{{- end }}

{{/* pod, node, or empty without zones. */}}
{{- define "actd.zoneSource" -}}
{{- $zones := .Values.zones }}
{{- $copied := and (semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version) (eq $zones.topologyKey "topology.kubernetes.io/zone") }}
{{- if $zones.enabled }}{{ eq $zones.source "auto" | ternary (ternary "pod" "node" $copied) $zones.source }}{{ end }}
{{- end }}
