apiVersion: v1
kind: Service
metadata:
  name: {{ include "seaworthy.name" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  ipFamilyPolicy: {{ .Values.service.ipFamilyPolicy | default "PreferDualStack" }}
  selector: { {{ include "seaworthy.selector" . }} }
  ports:
    - { name: clients, port: {{ include "seaworthy.port" . }}, targetPort: clients }
---
# The nodes find each other by this name, before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "seaworthy.name" . }}-peers
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { {{ include "seaworthy.selector" . }} }
  ports:
    - { name: peers, port: 7500, targetPort: peers }
    - { name: clients, port: 7400, targetPort: clients }
