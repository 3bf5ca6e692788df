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

{{/* Kubernetes refuses to change a StatefulSet's volume claims, with a message that does not say what to do. */}}
{{- define "watchword.checkClaims" -}}
{{- $name := include "watchword.fullname" . -}}
{{- $stored := dig "spec" "volumeClaimTemplates" list (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) -}}
{{- if and $stored (ne (len $stored) (ternary 2 1 (empty .Values.backup.existingClaim))) -}}
{{- fail (printf "this upgrade changes the backup volumes, which Kubernetes cannot do in place. Run `kubectl --namespace %s delete statefulset %s --cascade=orphan`, which leaves the pods running, and repeat the upgrade. Then delete each pod, starting with %s-0, and wait until it is ready before you delete the next." .Release.Namespace $name $name) -}}
{{- end -}}
{{- end }}
