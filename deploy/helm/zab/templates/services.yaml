# Routes clients to the servers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "zab.fullname" . }}
  labels:
    {{- include "zab.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "zab.selectorLabels" . | nindent 4 }}
  ports:
    - name: client
      port: {{ .Values.service.port }}
      targetPort: client
---
# Gives each server a DNS name. The name must resolve before the pod is ready, because the election needs it.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "zab.fullname" . }}-servers
  labels:
    {{- include "zab.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "zab.selectorLabels" . | nindent 4 }}
  ports:
    - name: client
      port: 2181
    - name: quorum
      port: 2888
    - name: election
      port: 3888
