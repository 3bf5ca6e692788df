image:
  # Required. No image is published: build one, and push it to your registry (docs/deployment/containers.md).
  repository: ""
  # Required.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Required. A Secret with the keys bootstrap.secret and data.key. All its keys appear in /run/secrets/watchword.
existingSecret: ""

# This also sets the list of peers, so a change restarts all pods. Do not use `kubectl scale`.
replicaCount: 3
# Part of each node's address. Do not change it after the installation.
clusterDomain: cluster.local
# The cluster ID from `watchword status`. With it, pods start only in that cluster, and never create one.
clusterId: ""

# The content of watchword.toml. The chart's environment variables override it.
config: ""
# More environment variables, as in a container's `env`.
extraEnv: []
# More volumes, as in a pod's `volumes` and a container's `volumeMounts`.
extraVolumes: []
extraVolumeMounts: []

# How long a stopping node still serves, so that load balancers can notice.
stopDelaySeconds: 5

# Serves RADIUS at each Kubernetes node's own address, without the Service's NAT. That forgets an unanswered request after 30
# seconds, so a slow approval never reaches a gateway that sends only once. To keep using the Service, have gateways retransmit, or
# raise the sysctl net.netfilter.nf_conntrack_udp_timeout on the Kubernetes nodes to 130.
hostNetwork: false

service:
  type: ClusterIP
  # For NodePort and LoadBalancer. Local keeps the source address, which identifies a RADIUS client.
  externalTrafficPolicy: Local
  loadBalancerSourceRanges: []
  annotations: {}
  httpsPort: 443
  # More ports, as in a Service's `ports`, such as for LDAP or RADIUS over TLS.
  extraPorts: []

persistence:
  size: 10Gi
  # Empty selects the default storage class.
  storageClass: ""

# Each pod has a second volume for its continuous backup. Choose storage that does not fail together with the data.
backup:
  # Empty selects the size and the storage class of the data volume.
  size: ""
  storageClass: ""
  # A ReadWriteMany claim that all pods use instead.
  existingClaim: ""

# Only for disaster recovery (docs/deployment/containers.md).
restore:
  # Options of `watchword restore`. If there are any, only the first pod runs, and it restores from its backup volume.
  args: []
  # More volume claims to restore from, such as the backup volumes of the other pods.
  claims: []

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# required: each pod needs its own Kubernetes node. preferred: pods may share one, as in a test cluster.
antiAffinity: required
resources:
  requests:
    cpu: 250m
    memory: 512Mi
podAnnotations: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
