{{- /* These values of `helm create` cannot work for an ensemble, so the chart accepts them only while they are disabled. */}}
{{- if (.Values.autoscaling).enabled }}
{{- fail "cannot enable autoscaling: each new voter needs a reconfiguration. Set replicaCount, as in docs/containers.md" }}
{{- end }}
{{- range $key := list "ingress" "httpRoute" }}
{{- if (get $.Values $key | default dict).enabled }}
{{- fail (printf "cannot enable %s: ZooKeeper clients do not use HTTP. Set service.type instead" $key) }}
{{- end }}
{{- end }}
{{- /* The schema allows unknown keys. Other charts have the following ones, and ignoring them would do harm. */}}
{{- range $key := list "auth" "tls" }}
{{- if get $.Values $key | toJson | contains `"enabled":true` }}
{{- fail (printf "cannot enable %s: this chart has no such value. TLS between the servers follows peerSecurity. Restrict clients with networkPolicy.clients, or set keys of zoo.cfg under configuration" $key) }}
{{- end }}
{{- end }}
{{- range $key, $usual := dict "replicas" "replicaCount" "imagePullPolicy" "image.pullPolicy" "serviceAccountName" "serviceAccount.name" "persistence" "storage" "jvmFlags" "configuration" "extraEnvVars" "extraEnv" }}
{{- if get $.Values $key }}
{{- fail (printf "cannot set %s: this chart has no such value. Set %s instead" $key $usual) }}
{{- end }}
{{- end }}
