{{- /* The values for users, URI names and OIDC that need each other. With --reuse-values, an older release has none of them. */}}
{{- $client := .Values.tls.client }}
{{- $standby := include "actd.standby" . | fromYaml }}
{{- $oidc := include "actd.oidc" . | fromYaml }}

{{- range $value, $user := dict "backup.user" (include "actd.backupUser" .) "monitoring.user" .Values.monitoring.user }}
{{- if not $user }}
{{- else if not $.Values.auth.enabled }}
{{- fail (printf "%s needs auth.enabled" $value) }}
{{- else if eq $user "root" }}
{{- fail (printf "%s must not be root" $value) }}
{{- else if $standby }}
{{- fail (printf "a standby has the users of its source, so the chart cannot add one; set %s to \"\" among the values of the standby" $value) }}
{{- end }}
{{- end }}
{{- if and .Values.backup.passwordSecret (not .Values.backup.user) (not $standby) }}
{{- fail "backup.passwordSecret needs backup.user" }}
{{- end }}
{{- if and .Values.monitoring.user (eq (toString .Values.monitoring.user) (include "actd.backupUser" .)) }}
{{- fail "monitoring.user and backup.user must differ" }}
{{- end }}
{{- if and .Values.monitoring.user (not $client.requireClientCertificates) }}
{{- fail "monitoring.user logs in by certificate, so it needs tls.client.requireClientCertificates" }}
{{- end }}
{{- if and .Values.monitoring.podMonitor.certificateSecret (not .Values.monitoring.user) }}
{{- fail "monitoring.podMonitor.certificateSecret needs monitoring.user" }}
{{- end }}
{{- if ne (empty (.Values.standby).user) (empty (.Values.standby).passwordSecret) }}
{{- fail "standby.user and standby.passwordSecret must be set together" }}
{{- end }}

{{- range $value := list "userFrom" "allowedUris" "httpLogin" }}
{{- if and (get $client $value) (not $client.requireClientCertificates) }}
{{- fail (printf "tls.client.%s needs tls.client.requireClientCertificates" $value) }}
{{- end }}
{{- end }}
{{- range $side, $tls := .Values.tls }}
{{- if and $tls.uri (not (include "actd.tlsSecret" (list $ $side))) }}
{{- fail (printf "tls.%s.uri needs existingSecret or issuerRef" $side) }}
{{- end }}
{{- if and $tls.allowedUris (not $tls.uri) }}
{{- fail (printf "tls.%s.allowedUris would lock out the chart's own pods; set tls.%s.uri to the URI in their certificate" $side $side) }}
{{- end }}
{{- end }}

{{- if not $oidc }}
{{- if or (.Values.oidc).rules (.Values.oidc).audiences (.Values.oidc).caConfigMap }}
{{- fail "the values of oidc need oidc.issuer or oidc.serviceAccounts" }}
{{- end }}
{{- else if not .Values.auth.enabled }}
{{- fail "oidc needs auth.enabled, because tokens are ignored without authentication" }}
{{- else if not $oidc.audiences }}
{{- fail "set oidc.audiences to an audience that no other service uses" }}
{{- else if and $oidc.serviceAccounts $oidc.caConfigMap }}
{{- fail "oidc takes either serviceAccounts or caConfigMap" }}
{{- end }}

{{- $egress := .Values.networkPolicy.egress | default dict }}
{{- if not $egress.enabled }}
{{- if or $egress.issuer $egress.extra }}{{ fail "the rules of networkPolicy.egress need networkPolicy.egress.enabled" }}{{ end }}
{{- else if not .Values.networkPolicy.enabled }}
{{- fail "networkPolicy.egress needs networkPolicy.enabled" }}
{{- else if and $oidc (not $egress.issuer) }}
{{- fail "the members could not fetch the keys of the OIDC issuer; set networkPolicy.egress.issuer" }}
{{- else if and $standby (not $egress.extra) }}
{{- fail "the members could not reach the source of the standby; add a rule to networkPolicy.egress.extra" }}
{{- else if and (eq (include "actd.zoneSource" .) "node") (not $egress.extra) (not $oidc.serviceAccounts) }}
{{- fail "the members could not read their zone from the API server; add a rule to networkPolicy.egress.extra" }}
{{- end }}
