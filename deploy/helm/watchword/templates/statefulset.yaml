apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "watchword.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "watchword.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "watchword.fullname" . }}-peers
  replicas: {{ .Values.replicaCount }}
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
      containers:
        - name: watchword
          image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [watchword, serve]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # Not the volume's root, which some provisioners make writable for everybody.
            - name: WATCHWORD_DATA_DIR
              value: /var/lib/watchword/data
            - name: WATCHWORD_KEY__KEY_FILE
              value: /run/secrets/watchword/data.key
            - name: WATCHWORD_PEERS__ADVERTISE
              value: $(POD_NAME).{{ include "watchword.peerDomain" . }}
            - name: WATCHWORD_BOOTSTRAP__PEERS
              value: {{ include "watchword.peers" . | quote }}
            - name: WATCHWORD_BOOTSTRAP__SECRET_FILE
              value: /run/secrets/watchword/bootstrap.secret
            - name: WATCHWORD_BOOTSTRAP__CREATE_UNTIL
              valueFrom:
                configMapKeyRef:
                  name: {{ include "watchword.fullname" . }}-bootstrap
                  key: createUntil
            {{- with .Values.clusterId }}
            - name: WATCHWORD_NODE__CLUSTER
              value: {{ . | quote }}
            {{- end }}
            {{- if .Values.backup.existingClaim }}
            - name: WATCHWORD_BACKUP_DIR
              value: /var/backups/watchword
            {{- end }}
            - name: WATCHWORD_DUAL_STACK
              value: "true"
            - name: WATCHWORD_HTTPS__LISTEN
              value: 0.0.0.0:8443
            - name: WATCHWORD_METRICS__LISTEN
              value: 0.0.0.0:7480
            - name: WATCHWORD_BALANCER__STOP_DELAY
              value: {{ .Values.stopDelaySeconds }}s
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/watchword}
            - {name: secret, mountPath: /run/secrets/watchword, readOnly: true}
            # Even if it is empty, this hides the image's directory, which only the image's user can read.
            - {name: config, mountPath: /etc/watchword, readOnly: true}
            {{- if .Values.backup.existingClaim }}
            - {name: backups, mountPath: /var/backups/watchword}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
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
