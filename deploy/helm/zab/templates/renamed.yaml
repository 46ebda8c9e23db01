{{- /* The names of the volumes contain the full name, so an upgrade that changed it would start an empty ensemble. */}}
{{- $name := include "zab.fullname" . }}
{{- if and .Release.IsUpgrade (not (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- /* Each alias of this chart has its own ensemble. Early installations lack the label of the chart. */}}
{{- $chart := regexReplaceAll `-\d+\.\d+\..*` (get $labels "helm.sh/chart") "" | default (get $labels "app.kubernetes.io/name") }}
{{- if and (eq $chart $.Chart.Name) (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) }}
{{- fail (printf "cannot rename the ensemble to %s: it would start on new, empty volumes. Keep the former nameOverride, and set fullnameOverride=%s" $name .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
