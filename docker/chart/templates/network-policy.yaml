{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "seaworthy.name" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: { {{ include "seaworthy.selector" . }} }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7400 }, { port: 7500 }]
      from:
        - podSelector:
            matchLabels: { {{ include "seaworthy.selector" . }} }
    {{- if .Values.backup.enabled }}
    - ports: [{ port: 7400 }]
      from:
        - podSelector:
            matchLabels: { {{ include "seaworthy.selector" . }}-backup }
    {{- end }}
    {{- if (.Values.archive | default dict).target }}
    - ports: [{ port: 7400 }]
      from:
        - podSelector:
            matchLabels: { {{ include "seaworthy.selector" . }}-archive }
    {{- end }}
    {{- /* A rule with an empty `from` would admit everything. */}}
    {{- with .Values.networkPolicy.clients }}
    - ports: [{ port: 7400 }]
      from: {{ toJson . }}
    {{- end }}
    {{- with .Values.networkPolicy.metrics }}
    - ports: [{ port: 7480 }]
      from: {{ toJson . }}
    {{- end }}
{{- end }}
