{{/* What the node and a restore have in common. It ends with the mounts, so that a restore can add some. */}}
{{- define "watchword.container" -}}
image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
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
  {{- toYaml . | nindent 2 }}
  {{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
resources:
  {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
  - {name: data, mountPath: /var/lib/watchword}
  - {name: secret, mountPath: /run/secrets/watchword, readOnly: true}
  # Even if it is empty, this hides the image's directory, which only the image's user can read.
  - {name: config, mountPath: /etc/watchword, readOnly: true}
  - {name: backups, mountPath: /var/backups/watchword}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
