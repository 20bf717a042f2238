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

{{- with include "actd.standby" . | fromYaml }}
{{- if and $.Values.auth.enabled (not $.Values.auth.existingSecret) }}
{{- fail "a standby has the users of its source, so a generated password would not work; set auth.existingSecret to a Secret with the password of the source's root" }}
{{- end }}
{{- /* Without authentication on the source, the members refuse to start. With it, the chart's own pods could not log in. */}}
{{- if and .existingSecret .clientCertificate (not $.Values.auth.enabled) (not $.Values.tls.client.requireClientCertificates) }}
{{- fail "the source requires a client certificate, so its standby must be protected too; set tls.client.requireClientCertificates, or auth.enabled if the source has authentication, or standby.clientCertificate=false if it requires no certificate" }}
{{- end }}
{{- else }}
{{- if or (.Values.standby).existingSecret (.Values.standby).forwardWrites (.Values.standby).user }}
{{- fail "the values of standby need standby.endpoints; without them, a new release would form an empty cluster" }}
{{- end }}
{{- end }}

{{- /* A member would only log a warning for an unknown flag, because it gets its flags as variables. */}}
{{- $types := .Files.Get "flags.yaml" | fromYaml }}
{{- $patterns := dict "bool" "^([01tTfF]|true|True|TRUE|false|False|FALSE)$" "duration" "^[+-]?(0|([0-9.]+(ns|us|µs|ms|s|m|h))+)$" }}
{{- $_ := set $patterns "uint" "^[+]?([0-9_]+|0[xXoObB][0-9a-fA-F_]+)$" }}
{{- $_ := set $patterns "int" "^[+-]?([0-9_]+|0[xXoObB][0-9a-fA-F_]+)$" }}
{{- $own := concat (keys (include "actd.flags" . | fromYaml) (include "actd.initialFlags" . | fromYaml)) (list "config-file" "wal-dir") }}
{{- $own = concat $own (list "zone" "initial-cluster" "discovery-srv" "discovery-endpoints" "discovery-token") }}
{{- range $flag, $value := .Values.flags }}
{{- $type := get $types $flag }}
{{- $text := include "actd.flagValue" $value }}
{{- if regexMatch "^(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth|auto-tls)$" $flag }}
{{- fail (printf "flags.%s conflicts with the flags that the chart sets; use tls.%s" $flag (hasPrefix "peer-" $flag | ternary "peer" "client")) }}
{{- else if hasKey (include "actd.membershipFlags" $ | fromYaml) $flag }}
{{- fail (printf "flags.%s conflicts with the flags that the chart sets; use membership.%s" $flag (camelcase $flag | untitle)) }}
{{- else if has $flag $own }}
{{- fail (printf "flags.%s conflicts with the flags that the chart sets" $flag) }}
{{- else if not $type }}
{{- fail (printf "flags.%s is not a flag of actd %s; actd --help-all and docs/reference/flags.md list the flags" $flag $.Chart.AppVersion) }}
{{- else if or (not $text) (contains "$(" $text) }}
{{- /* An empty value leaves the default, and Kubernetes replaces a reference to a variable. */}}
{{- else if kindIs "slice" $type }}
{{- if not (has $text $type) }}{{ fail (printf "flags.%s must be one of %s, but is %q" $flag (join ", " $type) $text) }}{{ end }}
{{- else if not (regexMatch (get $patterns $type) $text) }}
{{- fail (printf "flags.%s must be a value of type %s, but is %q" $flag $type $text) }}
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

{{- if and $wanted (not $current) (not .Values.restore.from) }}
{{- $unfinished := list }}
{{- $restored := false }}
{{- range (lookup "batch/v1" "Job" .Release.Namespace "").items }}
{{- if regexMatch (printf "^%s-restore-[0-9a-f]{8}$" $name) .metadata.name }}
{{- if dig "status" "succeeded" 0 . }}{{ $restored = true }}{{ else }}{{ $unfinished = append $unfinished .metadata.name }}{{ end }}
{{- end }}
{{- end }}
{{- if and $unfinished (not $restored) }}
{{- fail (printf "the restore has not succeeded, so the members would form an empty cluster; wait for it or repeat it, or to start them anyway, run kubectl delete job %s" (join " " $unfinished)) }}
{{- end }}
{{- end }}
