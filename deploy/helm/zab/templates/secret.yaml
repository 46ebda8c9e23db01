{{- if not .Values.existingSessionSecret }}
{{- $name := include "zab.sessionSecret" . }}
{{- $present := lookup "v1" "Secret" .Release.Namespace $name | dig "data" "sessionSecrets" "" }}
{{- /* Servers that ran without a secret have issued passwords that must stay valid during the rollout. */}}
{{- $isNew := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "zab.fullname" .) | empty }}
{{- $generated := print (ternary "" "automatic," $isNew) (randAlphaNum 43) }}
# The secret for session passwords. An upgrade keeps the value that is in the cluster.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "zab.labels" . | nindent 4 }}
data:
  sessionSecrets: {{ $present | default (b64enc $generated) | quote }}
{{- end }}
