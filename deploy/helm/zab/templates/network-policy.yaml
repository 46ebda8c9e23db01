# Only the ensemble's pods may reach the quorum and election ports.
# Unless the servers require TLS from each other, nothing else protects those ports, so no value disables this policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "zab.fullname" . }}
  labels:
    {{- include "zab.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "zab.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: client
      {{- with .Values.networkPolicy.clients }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports:
        - port: quorum
        - port: election
        - port: client
      from:
        - podSelector:
            matchLabels:
              {{- include "zab.selectorLabels" . | nindent 14 }}
    {{- with .Values.networkPolicy.monitoring }}
    - ports:
        - port: admin
        # The metrics port, used if values.yaml configures a metrics provider.
        - port: 7000
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
  egress:
    - ports:
        - port: quorum
        - port: election
        # `zab status` in one pod asks the others.
        - port: client
      to:
        - podSelector:
            matchLabels:
              {{- include "zab.selectorLabels" . | nindent 14 }}
    # DNS.
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
