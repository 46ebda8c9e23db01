{{- /* Refuses an upgrade after which a restarted pod could not talk to the others, and generates the certificate. */}}
{{- $help := "See docs/containers.md#tls-between-the-servers" }}
{{- $pods := include "zab.presentPods" . | fromJsonArray }}

{{- /* A server can talk only to servers of its own stage and of the neighbouring ones. */}}
{{- $ranks := dict "networkPolicy" 0 "acceptTls" 1 "preferTls" 2 "tls" 3 }}
{{- $wanted := include "zab.peerSecurity" . }}
{{- range $pods }}
{{- $stage := dig "metadata" "labels" "peer-security" "networkPolicy" . }}
{{- $distance := sub (get $ranks $wanted) (get $ranks $stage) }}
{{- if and (eq $stage "networkPolicy") (gt $distance 0) (contains "sslQuorum=true" (toJson .spec)) }}
{{- fail (printf "cannot use peerSecurity=%s: the servers have your own setup of TLS, and would refuse the chart's certificate. Keep that setup with --set peerSecurity=networkPolicy. %s" $wanted $help) }}
{{- else if and (eq $stage "networkPolicy") (gt $distance 1) }}
{{- fail (printf "cannot use peerSecurity=%s: some servers talk only plaintext, so a restarted pod could not join them. If your cluster enforces network policies, confirm that with --set peerSecurity=networkPolicy. Otherwise, switch to TLS with three upgrades, to acceptTls, preferTls and tls, and let each rollout finish. %s" $wanted $help) }}
{{- else if or (gt $distance 1) (lt $distance -1) }}
{{- fail (printf "cannot use peerSecurity=%s: some servers have peerSecurity=%s, so a restarted pod could not join them. Go through networkPolicy, acceptTls, preferTls and tls one stage at a time, and let each rollout finish. %s" $wanted $stage $help) }}
{{- end }}
{{- end }}

{{- with $name := include "zab.peerSecret" . }}
{{- $create := printf "%s --namespace %s" (include "zab.createPeerSecret" $) $.Release.Namespace }}
{{- $secret := lookup "v1" "Secret" $.Release.Namespace $name }}
{{- $file := dig "data" "peers.pem" "" $secret }}

{{- /* The servers trust only the certificate that they have. */}}
{{- range $pods }}
{{- range .spec.volumes }}
{{- if eq .name "peer-certificate" }}
{{- $mounted := lookup "v1" "Secret" $.Release.Namespace .secret.secretName | dig "data" "peers.pem" "" }}
{{- if not $mounted }}
{{- fail (printf "cannot find peers.pem in the Secret %s: the servers use it, and would refuse a new certificate. Create that Secret again from the file /peers/peers.pem of a running pod. %s" .secret.secretName $help) }}
{{- else if ne $mounted $file }}
{{- fail (printf "cannot change from the Secret %s to %s: it lacks the same peers.pem, so the servers would refuse a restarted pod. Set existingPeerSecret=%s, and renew the certificate there. %s" .secret.secretName $name .secret.secretName $help) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- if $file }}
{{- else if or $secret (and $.Values.existingPeerSecret $pods) }}
{{- fail (printf "cannot find peers.pem in the Secret %s, so no pod could start. Create the Secret with:\n\n%s" $name $create) }}
{{- else if $.Values.existingPeerSecret }}
{{- /* A new installation can wait for the Secret, which a parent chart may create. */}}
{{- else if lookup "apps/v1" "StatefulSet" $.Release.Namespace "" }}
{{- /* Only a cluster returns a list, even an empty one. The next upgrade can then read the Secret back. */}}
{{- $certificate := genSelfSignedCertWithKey $name nil nil 36500 (genPrivateKey "ecdsa") }}
# The key and the certificate that all servers share. Helm does not manage what a hook has created, so no upgrade,
# rollback or uninstallation changes this Secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "zab.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
data:
  peers.pem: {{ print $certificate.Key $certificate.Cert | b64enc | quote }}
{{- else if or $.Values.existingSessionSecret (ne $.Values.image.repository "zab") }}
{{- /* These values are meant for a deployment. The default ones still render, as a preview whose pods wait for the Secret. */}}
{{- fail (printf "cannot generate the servers' certificate without a cluster: each rendering would change it. If the ensemble already runs in plaintext, first see docs/containers.md#switch-to-tls. Otherwise, set existingPeerSecret=%s, and create that Secret with:\n\n%s" $name $create) }}
{{- end }}
{{- end }}
