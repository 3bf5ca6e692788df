# The Helm chart: a real API server accepts it, and its pods form a cluster.
# shellcheck shell=bash

step_kubernetes() {
  install_debian "openssl openssl" "iproute2 ip" "python3-yaml /usr/lib/python3/dist-packages/yaml"
  install_conda target/peers/kubernetes kubernetes-server=1.34 etcd=3.4
  install_conda target/peers/helm kubernetes-helm=4.2
  if ! as_root unshare --net --mount --pid --fork --mount-proc true 2>/dev/null; then
    echo "LEFT OUT: the Helm chart, whose check needs root and namespaces"
    return 0
  fi
  build_packaged_program
  as_root tests/deploy/kubernetes.sh "$(packaged_program)"
}
