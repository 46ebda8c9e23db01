{{- define "zab.labels" -}}
app.kubernetes.io/name: zab
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "zab.sessionSecret" -}}
{{ .Values.existingSessionSecret | default (print .Release.Name "-sessions") }}
{{- end }}

{{- /* OpenShift assigns a group per namespace, and rejects the default one. */}}
{{- define "zab.podSecurityContext" -}}
{{- $context := .Values.podSecurityContext | default dict }}
{{- if and (.Capabilities.APIVersions.Has "security.openshift.io/v1") (eq (int $context.fsGroup) 1000) }}
{{- $context = omit $context "fsGroup" }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{- /* The server lines, separated by spaces. Pod ordinals start at 0, and server ids start at 1. */}}
{{- define "zab.servers" -}}
{{- range $ordinal := until (int .Values.replicas) }}
{{- if $ordinal }} {{ end -}}
server.{{ add1 $ordinal }}={{ $.Release.Name }}-{{ $ordinal }}.{{ $.Release.Name }}-servers:2888:3888;2181
{{- end }}
{{- end }}

{{- /* Numbers are formatted as JSON, because Helm would write 4194304 as 4.194304e+06. */}}
{{- define "zab.configuration" -}}
quorumListenOnAllIPs=true admin.serverAddress=0.0.0.0
{{- range $key, $value := .Values.configuration }} {{ $key }}={{ kindIs "string" $value | ternary $value (toJson $value) }}{{ end }}
{{- end }}

{{- /* A new server can join only by reconfiguration or a restore. Fail early, because the rollout would stall silently. */}}
{{- define "zab.replicas" -}}
{{- $present := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $replicas := dig "spec" "replicas" 0 $present | int }}
{{- if and $replicas (not .Values.maintenance) (ne $replicas (int .Values.replicas)) (not (contains "reconfigEnabled=true" (toJson $present))) }}
{{- fail "cannot change replicas: first roll out configuration.reconfigEnabled=true to all servers. See docs/install.md" }}
{{- end }}
{{- .Values.replicas }}
{{- end }}
