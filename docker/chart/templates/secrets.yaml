{{- if not .Values.peerSecret.existingSecret }}
---
{{ include "seaworthy.generatedSecret" (dict "root" . "suffix" "peers" "key" "secret") }}
{{- end }}
{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
---
{{ include "seaworthy.generatedSecret" (dict "root" . "suffix" "root" "key" "password") }}
{{- end }}
