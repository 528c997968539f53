# Its name leads to every agent, whether ready or not: by it agents find each other.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "spinglass.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "spinglass.selector" . | nindent 4 }}
  ports:
    - name: gossip
      protocol: UDP
      port: {{ .Values.port }}
{{- if .Values.httpTokenSecret }}
---
# The HTTP API, for pods. A pod reaches the agent of its own node, which has its services.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-http
  labels: {{- include "spinglass.labels" . | nindent 4 }}
spec:
  internalTrafficPolicy: Local
  selector: {{- include "spinglass.selector" . | nindent 4 }}
  ports:
    - name: http
      port: 7780
{{- end }}
