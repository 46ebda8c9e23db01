{{- /* With --reuse-values, a release of an earlier chart lacks this chart's defaults, so they are repeated here. */}}
{{- define "zab.peerSecurity" -}}
{{ .Values.peerSecurity | default "tls" }}
{{- end }}

{{- /* The name of the Secret with the servers' certificate. It is empty if they use none. */}}
{{- define "zab.peerSecret" -}}
{{- if ne (include "zab.peerSecurity" .) "networkPolicy" }}
{{- .Values.existingPeerSecret | default (print (include "zab.fullname" .) "-peers") }}
{{- end }}
{{- end }}

{{- define "zab.createPeerSecret" -}}
openssl req -x509 -newkey rsa:3072 -nodes -days 36500 -subj /CN=zab -keyout - | kubectl create secret generic {{ include "zab.peerSecret" . }} --from-file=peers.pem=/dev/stdin
{{- end }}

{{- /* The lines for zoo.cfg, each after a space. One file is both stores, and its first key is the server's own. */}}
{{- define "zab.peerConfiguration" -}}
{{- $stage := include "zab.peerSecurity" . }}
{{- if ne $stage "networkPolicy" }}
{{- range $key, $_ := .Values.configuration }}
{{- if regexMatch `^(zookeeper\.)?(sslQuorum$|portUnification$|ssl\.quorum\.(keyStore|trustStore|hostnameVerification|clientAuth))` $key }}
{{- fail (printf "cannot set configuration.%s: peerSecurity=%s sets up TLS between the servers. Remove the key, or keep your own setup with peerSecurity=networkPolicy" $key $stage) }}
{{- end }}
{{- end }}
{{- print " sslQuorum=" (ne $stage "acceptTls") " portUnification=" (ne $stage "tls") }}
{{- print " ssl.quorum.keyStore.location=/peers/peers.pem ssl.quorum.trustStore.location=/peers/peers.pem" }}
{{- print " ssl.quorum.hostnameVerification=false" }}
{{- end }}
{{- end }}

{{- /*
The pods that an upgrade must work with, as JSON. They are the StatefulSet's template and the pods that run, which
differ until a rollout has finished. The list is empty for a new installation, and without a cluster.
*/}}
{{- define "zab.presentPods" -}}
{{- $name := include "zab.fullname" . }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $pods := list (dig "spec" "template" dict $set) }}
{{- range until (max .Values.replicaCount (dig "spec" "replicas" 0 $set) | int) }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace (print $name "-" .) }}
{{- if not (dig "metadata" "deletionTimestamp" "" $pod) }}
{{- $pods = append $pods $pod }}
{{- end }}
{{- end }}
{{- compact $pods | toJson }}
{{- end }}
