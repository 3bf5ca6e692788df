{{/* Kubernetes appends 11 characters to a StatefulSet's name in a label of at most 63. */}}
{{- define "watchword.fullname" -}}
{{- ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) (contains .Chart.Name .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end }}

{{- define "watchword.selectorLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "watchword.labels" -}}
{{ include "watchword.selectorLabels" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{- define "watchword.peerDomain" -}}
{{ include "watchword.fullname" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The addresses of all pods, as a list that is both JSON and TOML. */}}
{{- define "watchword.peers" -}}
{{- $peers := list -}}
{{- range until (int .Values.replicaCount) -}}
{{- $peers = append $peers (printf "%s-%d.%s" (include "watchword.fullname" $) . (include "watchword.peerDomain" $)) -}}
{{- end -}}
{{- toJson $peers -}}
{{- end }}
