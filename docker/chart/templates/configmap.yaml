{{- if not .Values.followReplicas }}
# The number of nodes. It is not in the template of the pods, where a change would replace them all.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "seaworthy.name" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
data:
  replicas: {{ int .Values.replicas | quote }}
{{- end }}
