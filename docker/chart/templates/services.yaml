apiVersion: v1
kind: Service
metadata:
  name: {{ include "seaworthy.name" . }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: { {{ include "seaworthy.selector" . }} }
  ports:
    - { name: clients, port: 7400, targetPort: clients }
---
# The nodes find each other by this name, before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "seaworthy.name" . }}-peers
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { {{ include "seaworthy.selector" . }} }
  ports:
    - { name: peers, port: 7500, targetPort: peers }
    - { name: clients, port: 7400, targetPort: clients }
