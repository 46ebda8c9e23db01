{{- /* These values of `helm create` cannot work for an ensemble, so the chart accepts them only while they are disabled. */}}
{{- if (.Values.autoscaling).enabled }}
{{- fail "cannot enable autoscaling: each new voter needs a reconfiguration. Set replicaCount, as in docs/install.md" }}
{{- end }}
{{- range $key := list "ingress" "httpRoute" }}
{{- if (get $.Values $key | default dict).enabled }}
{{- fail (printf "cannot enable %s: ZooKeeper clients do not use HTTP. Set service.type instead" $key) }}
{{- end }}
{{- end }}
