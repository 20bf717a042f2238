{{/*
The flags that matter only when a member bootstraps or joins the cluster. They are in a ConfigMap, so that a change restarts no pod.
A bootstrap needs all initial members, so one pod that has lost its volume cannot start a second cluster.
*/}}
{{- define "actd.initialFlags" -}}
{{- $membership := .Values.membership }}
{{- $names := list }}
{{- range .Values.replicaCount | default $membership.voters | min $membership.voters | int | until }}
{{- $names = printf "%s-%d" (include "actd.fullname" $) . | append $names }}
{{- end -}}
initial-members: {{ join "," $names }}
{{ include "actd.membershipFlags" . }}
{{- end }}

{{/* Flags of both actd and actdctl cluster set. */}}
{{- define "actd.membershipFlags" -}}
voters: {{ .Values.membership.voters | quote }}
leader-zone: {{ .Values.membership.leaderZone | quote }}
voter-grace-period: {{ .Values.membership.voterGracePeriod }}
replica-grace-period: {{ .Values.membership.replicaGracePeriod }}
{{- end }}

{{- define "actd.flags" -}}
name: $(POD_NAME)
data-dir: /data/actd
initial-cluster-token: {{ include "actd.id" . }}
discovery-peer-urls: https://{{ include "actd.domain" . }}:2380
listen-client-urls: {{ include "actd.clientScheme" . }}://0.0.0.0:2379
listen-peer-urls: https://0.0.0.0:2380
listen-metrics-urls: http://0.0.0.0:2381{{ if .Values.monitoring.user }},https://0.0.0.0:2382{{ end }}
advertise-client-urls: {{ include "actd.clientUrl" (list . "$(POD_NAME)") }}
initial-advertise-peer-urls: {{ include "actd.peerUrl" (list . "$(POD_NAME)") }}
peer-secret-file: /etc/actd/peer-secret/secret
{{- if .Values.auth.enabled }}
root-password-file: /etc/actd/root/password
{{- end }}
{{- if include "actd.tlsSecret" (list . "peer") }}
peer-cert-file: /etc/actd/peer-tls/tls.crt
peer-key-file: /etc/actd/peer-tls/tls.key
peer-trusted-ca-file: /etc/actd/peer-tls/ca.crt
peer-client-cert-auth: true
{{- else }}
peer-auto-tls: true
self-signed-cert-validity: 100
{{- end }}
{{- if include "actd.tlsSecret" (list . "client") }}
cert-file: /etc/actd/client-tls/tls.crt
key-file: /etc/actd/client-tls/tls.key
{{- end }}
{{- if .Values.tls.client.requireClientCertificates }}
trusted-ca-file: /etc/actd/client-tls/ca.crt
client-cert-auth: true
{{- end }}
{{- with .Values.tls.client.userFrom }}
client-cert-user: {{ . }}
{{- end }}
{{- if .Values.tls.client.httpLogin }}
client-cert-auth-http: true
{{- end }}
{{- range $side, $tls := .Values.tls }}
{{- with $tls.allowedUris }}
{{ $side }}-cert-allowed-uri: {{ append . $tls.uri | uniq | join "," | quote }}
{{- end }}
{{- end }}
{{- if (.Values.auditLog).enabled }}
audit-log: stdout
{{- end }}
{{- with include "actd.oidc" . | fromYaml }}
oidc-issuer: {{ .issuer | default (print "https://kubernetes.default.svc." $.Values.clusterDomain) | quote }}
oidc-audience: {{ .audiences | default list | join "," | quote }}
oidc-roles-file: /etc/actd/oidc-roles/roles.yaml
{{- if .serviceAccounts }}
oidc-jwks-url: https://kubernetes.default.svc/openid/v1/jwks
oidc-ca-file: /etc/actd/api/ca.crt
oidc-issuer-token-file: /etc/actd/api/token
{{- else if .caConfigMap }}
oidc-ca-file: /etc/actd/oidc-ca/ca.crt
{{- end }}
{{- end }}
{{- with include "actd.standby" . | fromYaml }}
standby-of: {{ join "," .endpoints | quote }}
standby-forward-writes: {{ .forwardWrites | default false }}
{{- if .existingSecret }}
standby-cacert: /etc/actd/standby-tls/ca.crt
{{- if .clientCertificate }}
standby-cert: /etc/actd/standby-tls/tls.crt
standby-key: /etc/actd/standby-tls/tls.key
{{- end }}
{{- end }}
{{- if .user }}
standby-user: {{ quote .user }}
standby-password-file: /etc/actd/standby-user/password
{{- else if $.Values.auth.enabled }}
standby-user: root
standby-password-file: /etc/actd/root/password
{{- end }}
{{- end }}
{{- end }}

{{/* The values of the standby as YAML; empty if they name no source. With --reuse-values, an older release has none of them. */}}
{{- define "actd.standby" -}}
{{ if (.Values.standby).endpoints }}{{ toYaml .Values.standby }}{{ end }}
{{- end }}

{{/* The values of oidc as YAML; empty if they name no issuer. */}}
{{- define "actd.oidc" -}}
{{ if or (.Values.oidc).issuer (.Values.oidc).serviceAccounts }}{{ toYaml .Values.oidc }}{{ end }}
{{- end }}

{{/* Takes the value of a flag. Without toJson, a large number would get an exponent. */}}
{{- define "actd.flagValue" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* The variable of a flag. The image sets some variables, and an argument for the same flag would be an error. */}}
{{- define "actd.variable" -}}
ETCD_{{ upper . | replace "-" "_" }}
{{- end }}
