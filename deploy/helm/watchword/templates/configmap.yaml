{{- if .Values.config }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "watchword.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "watchword.labels" . | nindent 4 }}
data:
  watchword.toml: {{ .Values.config | quote }}
{{- end }}
