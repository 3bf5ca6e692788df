apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "watchword.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "watchword.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "watchword.selectorLabels" . | nindent 6 }}
