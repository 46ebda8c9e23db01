# Evict one server at a time, so that the ensemble keeps its quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "zab.fullname" . }}
  labels:
    {{- include "zab.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "zab.selectorLabels" . | nindent 6 }}
