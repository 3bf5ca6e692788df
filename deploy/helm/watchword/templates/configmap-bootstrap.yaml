{{- $name := printf "%s-bootstrap" (include "watchword.fullname" .) -}}
{{- $stored := dig "data" "createUntil" "" (lookup "v1" "ConfigMap" .Release.Namespace $name) -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "watchword.labels" . | nindent 4 }}
data:
  # Pods that start later only join, so empty volumes never replace the cluster. An upgrade keeps the time.
  {{- if .Release.IsInstall }}
  createUntil: {{ dateInZone "2006-01-02T15:04:05Z" (now | dateModify "1h") "UTC" | quote }}
  {{- else }}
  createUntil: {{ default "1970-01-01T00:00:00Z" $stored | quote }}
  {{- end }}
