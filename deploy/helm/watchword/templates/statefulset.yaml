{{- include "watchword.checkClaims" . -}}
{{- /* `helm upgrade --reuse-values` supplies no defaults for values that are newer than the release. */ -}}
{{- $restore := default dict .Values.restore -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "watchword.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "watchword.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "watchword.fullname" . }}-peers
  # Only one pod restores. The others join it afterwards.
  replicas: {{ if $restore.args }}1{{ else }}{{ .Values.replicaCount }}{{ end }}
  # All nodes must answer before one of them founds the cluster.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "watchword.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "watchword.selectorLabels" . | nindent 8 }}
      annotations:
        checksum/config: {{ .Values.config | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if .Values.hostNetwork }}
      hostNetwork: true
      # The pods find each other by their names in the cluster's DNS.
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      # After the delay, a node takes up to 25 seconds to finish a voice call.
      terminationGracePeriodSeconds: {{ add .Values.stopDelaySeconds 35 }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "watchword.selectorLabels" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "watchword.selectorLabels" . | nindent 20 }}
          {{- end }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "topologySpreadConstraints" }}
      {{- with get $.Values $key }}
      {{ $key }}:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- with $restore.args }}
      initContainers:
        - name: restore
          command: [watchword, restore, /var/backups/watchword]
          args:
            {{- range $restore.claims }}
            - /restore/{{ . }}
            {{- end }}
            {{- range . }}
            - {{ toString . | quote }}
            {{- end }}
          {{- include "watchword.container" $ | nindent 10 }}
            {{- range $number, $claim := $restore.claims }}
            - {name: restore-{{ $number }}, mountPath: /restore/{{ $claim }}, readOnly: true}
            {{- end }}
      {{- end }}
      containers:
        - name: watchword
          command: [watchword, serve]
          ports:
            - {name: radius, containerPort: 1812, protocol: UDP}
            - {name: accounting, containerPort: 1813, protocol: UDP}
            - {name: https, containerPort: 8443}
            - {name: peers, containerPort: 7400}
            - {name: metrics, containerPort: 7480}
          startupProbe:
            httpGet: {path: /health/live, port: metrics}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /health/live, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
          {{- include "watchword.container" . | nindent 10 }}
      volumes:
        - name: secret
          secret:
            secretName: {{ .Values.existingSecret | quote }}
            defaultMode: 288 # 0440
        - name: config
          {{- if .Values.config }}
          configMap:
            name: {{ include "watchword.fullname" . }}
          {{- else }}
          emptyDir: {}
          {{- end }}
        {{- with .Values.backup.existingClaim }}
        - name: backups
          persistentVolumeClaim:
            claimName: {{ . | quote }}
        {{- end }}
        {{- if $restore.args }}
        {{- range $number, $claim := $restore.claims }}
        - name: restore-{{ $number }}
          persistentVolumeClaim:
            claimName: {{ $claim | quote }}
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size | quote }}
    {{- if not .Values.backup.existingClaim }}
    - metadata:
        name: backups
      spec:
        accessModes: [ReadWriteOnce]
        {{- with default .Values.persistence.storageClass .Values.backup.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ default .Values.persistence.size .Values.backup.size | quote }}
    {{- end }}
