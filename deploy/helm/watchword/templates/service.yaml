apiVersion: v1
kind: Service
metadata:
  name: {{ include "watchword.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "watchword.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- if ne .Values.service.type "ClusterIP" }}
  externalTrafficPolicy: {{ .Values.service.externalTrafficPolicy }}
  {{- end }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "watchword.selectorLabels" . | nindent 4 }}
  ports:
    - {name: radius, port: 1812, targetPort: radius, protocol: UDP}
    - {name: accounting, port: 1813, targetPort: accounting, protocol: UDP}
    - {name: https, port: {{ .Values.service.httpsPort }}, targetPort: https}
    {{- with .Values.service.extraPorts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
