{{- define "actd.name" -}}
{{ .Values.nameOverride | default "actd" }}
{{- end }}

{{- define "actd.fullname" -}}
{{- $name := include "actd.name" . -}}
{{ .Values.fullnameOverride | default (contains $name .Release.Name | ternary .Release.Name (print .Release.Name "-" $name)) }}
{{- end }}

{{/* Kubernetes does not allow changing a selector, so it never has the user's labels. Takes (list $ COMPONENT). */}}
{{- define "actd.selector" -}}
app.kubernetes.io/name: {{ include "actd.name" (first .) }}
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end }}

{{/* The namespace, labels and annotations of an object. Takes the same as actd.labelsAndAnnotations. */}}
{{- define "actd.metadata" -}}
namespace: {{ (first .).Release.Namespace | quote }}
{{ include "actd.labelsAndAnnotations" . }}
{{- end }}

{{/*
Takes (list $ COMPONENT), followed by any number of dicts whose "labels" and "annotations" are added.
The chart's labels take precedence over those of the dicts, and the dicts over the common ones.
*/}}
{{- define "actd.labelsAndAnnotations" -}}
{{- $ := first . }}
{{- $labels := include "actd.selector" . | fromYaml }}
{{- $_ := set $labels "app.kubernetes.io/version" $.Chart.AppVersion }}
{{- $_ := set $labels "app.kubernetes.io/managed-by" $.Release.Service }}
{{- $_ := set $labels "helm.sh/chart" (print $.Chart.Name "-" $.Chart.Version | replace "+" "_") }}
{{- $annotations := dict }}
{{- range append (slice . 2) (dict "labels" $.Values.commonLabels "annotations" $.Values.commonAnnotations) }}
{{- with .labels }}{{ $_ := merge $labels . }}{{ end }}
{{- with .annotations }}{{ $_ := merge $annotations . }}{{ end }}
{{- end -}}
{{ include "actd.fields" (dict "labels" $labels "annotations" $annotations) }}
{{- end }}

{{/* The entries of a dict that are not empty, as YAML. */}}
{{- define "actd.fields" -}}
{{- $fields := dict }}
{{- range $field, $value := . }}{{ if $value }}{{ $_ := set $fields $field $value }}{{ end }}{{ end }}
{{- with $fields }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* Takes (list $ COMPONENT). */}}
{{- define "actd.serviceAccount" -}}
{{- $ := first . }}
{{- $create := $.Values.serviceAccount.create }}
{{- $name := $.Values.serviceAccount.name | default (empty $create | ternary "default" (include "actd.fullname" $)) }}
{{- if has (last .) (list "backup" "restore") }}
{{- $name = $.Values.backup.existingServiceAccount | default (empty $create | ternary $name (print (include "actd.fullname" $) "-backup")) }}
{{- end }}
{{- $name }}
{{- end }}

{{/* The first part of a repository is a registry if it has a dot or a port, or is localhost. That is the rule of container runtimes. */}}
{{- define "actd.image" -}}
{{- $repository := required "set image.repository to the repository that has actd's image" .Values.image.repository }}
{{- with .Values.global.imageRegistry | default .Values.image.registry }}
{{- $repository = print (trimSuffix "/" .) "/" (regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" (trimPrefix (print (trimSuffix "/" .) "/") $repository) "") }}
{{- end }}
{{- $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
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

{{/* The user of the backup; empty if the backup is off or runs as root. */}}
{{- define "actd.backupUser" -}}
{{ if .Values.backup.enabled }}{{ .Values.backup.user | default "" }}{{ end }}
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
