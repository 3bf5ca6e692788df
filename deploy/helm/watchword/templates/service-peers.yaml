apiVersion: v1
kind: Service
metadata:
  name: {{ include "watchword.fullname" . }}-peers
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "watchword.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # No node is ready before the nodes have found each other.
  publishNotReadyAddresses: true
  selector:
    {{- include "watchword.selectorLabels" . | nindent 4 }}
  ports:
    - {name: peers, port: 7400, targetPort: peers}
    - {name: metrics, port: 7480, targetPort: metrics}
