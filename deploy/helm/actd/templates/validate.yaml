{{- /* What values.schema.json cannot check or explain. */}}
{{- $name := include "actd.fullname" . }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,44}[a-z0-9])?$" $name) }}
{{- fail (printf "the name %s must be a DNS label of at most 46 characters that starts with a letter; set fullnameOverride" $name) }}
{{- end }}

{{- range $side, $tls := .Values.tls }}
{{- if and $tls.existingSecret $tls.issuerRef }}
{{- fail (printf "tls.%s takes either existingSecret or issuerRef" $side) }}
{{- end }}
{{- end }}
{{- if and .Values.tls.client.requireClientCertificates (not (include "actd.tlsSecret" (list . "client"))) }}
{{- fail "tls.client.requireClientCertificates needs existingSecret or issuerRef" }}
{{- end }}
{{- if and .Values.auth.existingSecret (not .Values.auth.enabled) }}
{{- fail "auth.existingSecret needs auth.enabled" }}
{{- end }}
{{- if and .Values.monitoring.prometheusRule.enabled (not .Values.monitoring.podMonitor.enabled) }}
{{- fail "monitoring.prometheusRule needs monitoring.podMonitor" }}
{{- end }}

{{- $own := keys (include "actd.flags" . | fromYaml) (include "actd.initialFlags" . | fromYaml) }}
{{- range concat $own (list "zone" "initial-cluster" "config-file" "wal-dir") }}
{{- if hasKey $.Values.flags . }}
{{- fail (printf "flags.%s conflicts with the flags that the chart sets" .) }}
{{- end }}
{{- end }}

{{- $current := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int }}
{{- $wanted := int .Values.replicaCount }}
{{- if and $wanted (lt $wanted $current) (lt $wanted (int .Values.membership.voters)) }}
{{- fail (printf "cannot scale down from %d to %d members, which is fewer than membership.voters" $current $wanted) }}
{{- end }}
{{- if and (get .Values.flags "force-new-cluster") (gt $wanted 1) }}
{{- fail "flags.force-new-cluster needs replicaCount=1, because each member would become a cluster of its own" }}
{{- end }}

{{- if .Values.restore.from }}
{{- if $current }}
{{- fail (printf "before a restore, scale the StatefulSet %s to 0 and delete its volumes" $name) }}
{{- end }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if regexMatch (printf "^data-%s-[1-9][0-9]*$" $name) .metadata.name }}
{{- fail (printf "before a restore, delete the volume %s, which belongs to the old cluster" .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
