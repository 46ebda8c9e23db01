{{- define "zab.name" -}}
{{ .Values.nameOverride | default .Chart.Name | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- /* The name of a StatefulSet has at most 52 characters, because Kubernetes appends a hash to it in a label. */}}
{{- define "zab.fullname" -}}
{{- $name := include "zab.name" . }}
{{- $usual := contains $name .Release.Name | ternary .Release.Name (print .Release.Name "-" $name) }}
{{- .Values.fullnameOverride | default $usual | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "zab.selectorLabels" -}}
app.kubernetes.io/name: {{ include "zab.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "zab.labels" -}}
{{ include "zab.selectorLabels" . }}
app.kubernetes.io/version: {{ quote .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ replace "+" "_" .Chart.Version }}
{{- end }}

{{- define "zab.serviceAccountName" -}}
{{ .Values.serviceAccount.name | default (.Values.serviceAccount.create | ternary (include "zab.fullname" .) "default") }}
{{- end }}

{{- /* Formats a number as JSON, because Helm would write 4194304 as 4.194304e+06. */}}
{{- define "zab.text" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{- define "zab.sessionSecret" -}}
{{ .Values.existingSessionSecret | default (print (include "zab.fullname" .) "-sessions") }}
{{- end }}

{{- /* OpenShift assigns a user and a group per namespace, and rejects the default ones. */}}
{{- define "zab.podSecurityContext" -}}
{{- $context := .Values.podSecurityContext | default dict }}
{{- range $key := list "runAsUser" "fsGroup" }}
{{- if and ($.Capabilities.APIVersions.Has "security.openshift.io/v1") (eq (get $context $key | int) 1000) }}
{{- $context = omit $context $key }}
{{- end }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{- /* The server lines, separated by spaces. Pod ordinals start at 0, and server ids start at 1. */}}
{{- define "zab.servers" -}}
{{- $name := include "zab.fullname" . }}
{{- range $ordinal := until (int .Values.replicaCount) }}
{{- if $ordinal }} {{ end -}}
server.{{ add1 $ordinal }}={{ $name }}-{{ $ordinal }}.{{ $name }}-servers:2888:3888;2181
{{- end }}
{{- end }}

{{- define "zab.configuration" -}}
quorumListenOnAllIPs=true admin.serverAddress=0.0.0.0
{{- include "zab.peerConfiguration" . }}
{{- range $key, $value := .Values.configuration }} {{ $key }}={{ include "zab.text" $value }}{{ end }}
{{- end }}

{{- /* A new server can join only by reconfiguration or a restore. Fail early, because the rollout would stall silently. */}}
{{- define "zab.replicas" -}}
{{- $present := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "zab.fullname" .) }}
{{- $replicas := dig "spec" "replicas" 0 $present | int }}
{{- if and $replicas (not .Values.maintenance) (ne $replicas (int .Values.replicaCount)) (not (contains "reconfigEnabled=true" (toJson $present))) }}
{{- fail "cannot change replicaCount: first roll out configuration.reconfigEnabled=true to all servers. See docs/containers.md" }}
{{- end }}
{{- .Values.replicaCount }}
{{- end }}
