"""Checks the Helm chart. Only kubernetes.sh may start it, because it changes mounts and the network.

A real API server validates the manifests. Then this script stands in for the kubelet: it runs the
rendered container as three processes, each with its own root directory, host name and network.
"""

import copy
import http.client
import json
import os
import re
import secrets
import ssl
import subprocess
import sys
import time
from pathlib import Path

import yaml

WORK = Path(sys.argv[1])
CHART = "deploy/helm/watchword"
NAMESPACE = "mfa"
REQUIRED = ["--set", "image.repository=watchword,image.tag=test,existingSecret=keys"]
OPTIONAL = [
    "--set=replicaCount=5,antiAffinity=preferred,persistence.storageClass=fast",
    "--set=service.type=LoadBalancer,service.loadBalancerSourceRanges={192.0.2.0/24}",
    "--set=service.extraPorts[0].name=radsec,service.extraPorts[0].port=2083",
    "--set=service.annotations.a=b,podAnnotations.a=b,nodeSelector.a=b",
    "--set=extraEnv[0].name=TZ,extraEnv[0].value=UTC,imagePullSecrets[0].name=pull",
    "--set=tolerations[0].operator=Exists",
    f"--set-string=clusterId={'ab' * 16},backup.existingClaim=backups",
    "--set=extraVolumes[0].name=ca,extraVolumes[0].configMap.name=ca",
    "--set=extraVolumeMounts[0].name=ca,extraVolumeMounts[0].mountPath=/ca",
    "--set-string=config=backup_dir = 'backups'",
]
RESTORE = "--set=restore.args={--lost-nodes,all,--stopped-at,now},restore.claims={backups-test-watchword-1}"
# No account has these, and the fsGroup is only a supplementary group.
IDS = "podSecurityContext.runAsUser=23456,podSecurityContext.runAsGroup=23457"


def main():
    assert os.getpid() == 1, "run tests/deploy/kubernetes.sh instead"
    os.umask(0o022)
    run("ip", "link", "set", "lo", "up")
    for values in ([], OPTIONAL, [RESTORE]):
        run("helm", "lint", "--strict", CHART, *REQUIRED, *values)
    print("helm lint passed")
    # The namespace below is restricted, so it would refuse this pod.
    pod = find_stateful_set(render("host", "--set=hostNetwork=true"))["spec"]["template"]["spec"]
    assert (pod["hostNetwork"], pod["dnsPolicy"]) == (True, "ClusterFirstWithHostNet"), pod
    check_api_server()
    check_cluster(render("test", "--set", IDS))


def check_api_server():
    token = secrets.token_hex()
    processes = start_api_server(token)

    def post(manifest):
        group = manifest["apiVersion"]
        path = "/api/v1" if group == "v1" else f"/apis/{group}"
        if manifest["kind"] != "Namespace":
            path += f"/namespaces/{NAMESPACE}"
        return api(f"{path}/{manifest['kind'].lower()}s?fieldValidation=Strict", token, manifest)

    def create(manifest):
        status, answer = post(manifest)
        assert status == 201, f"{manifest['kind']} was refused: {answer}"

    wait_for("the API server", lambda: api("/readyz", token)[0] == 200, processes)
    labels = {"pod-security.kubernetes.io/enforce": "restricted"}
    metadata = {"name": NAMESPACE, "labels": labels}
    create({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
    for manifests in (render("default"), render("optional", *OPTIONAL), render("restore", RESTORE)):
        for manifest in manifests:
            create(manifest)
        # Pod Security and the check of mounts apply only to pods.
        stateful_set = find_stateful_set(manifests)
        spec = copy.deepcopy(stateful_set["spec"]["template"]["spec"])
        for claim in stateful_set["spec"]["volumeClaimTemplates"]:
            name = claim["metadata"]["name"]
            spec["volumes"].append({"name": name, "persistentVolumeClaim": {"claimName": name}})
        metadata = {"name": stateful_set["metadata"]["name"]}
        create({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    stateful_set["spec"]["misspelled"] = 1
    assert "unknown field" in post(stateful_set)[1], "field validation is not strict"
    for process in processes:
        process.kill()
        process.wait()
    print("the API server accepted the chart, and its pods at the restricted level")


def start_api_server(token):
    key, tokens, etcd = WORK / "accounts.key", WORK / "tokens.csv", "http://127.0.0.1:2379"
    run("openssl", "ecparam", "-genkey", "-noout", "-name", "prime256v1", "-out", key)
    tokens.write_text(f"{token},admin,admin,system:masters\n")
    store = ["etcd", f"--data-dir={WORK}/etcd", f"--listen-client-urls={etcd}"]
    store += [f"--advertise-client-urls={etcd}", "--listen-peer-urls=http://127.0.0.1:2380"]
    server = [
        "kube-apiserver",
        f"--etcd-servers={etcd}",
        f"--cert-dir={WORK}/certificates",
        f"--token-auth-file={tokens}",
        "--bind-address=127.0.0.1",
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        "--service-cluster-ip-range=198.51.100.0/24",
        # No controller runs that would create the default account.
        "--disable-admission-plugins=ServiceAccount",
        "--service-account-issuer=https://127.0.0.1:6443",
        f"--service-account-key-file={key}",
        f"--service-account-signing-key-file={key}",
    ]
    return [start("kube-apiserver", server), start("etcd", store)]


def api(path, token, body=None):
    context = ssl.create_default_context(cafile=WORK / "certificates/apiserver.crt")
    connection = http.client.HTTPSConnection("127.0.0.1", 6443, context=context, timeout=30)
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
    response = connection.getresponse()
    return response.status, response.read().decode()


def check_cluster(manifests):
    stateful_set = find_stateful_set(manifests)
    run("ip", "link", "add", "pods", "up", "type", "bridge")
    run("ip", "address", "add", "192.0.2.1/24", "dev", "pods")
    # `ip netns` keeps its names in /run.
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    secret = {name: secrets.token_hex(32) + "\n" for name in ("bootstrap.secret", "data.key")}
    pods = [Pod(manifests, index) for index in range(stateful_set["spec"]["replicas"])]
    service = stateful_set["spec"]["serviceName"]
    (peers,) = [it["spec"] for it in manifests if it["metadata"]["name"] == service]
    assert peers["clusterIP"] == "None" and peers["publishNotReadyAddresses"]
    hosts = "127.0.0.1 localhost\n" + "".join(
        f"{pod.address} {pod.name}.{service}.{NAMESPACE}.svc.cluster.local\n" for pod in pods
    )
    for pod in pods:
        pod.create_network()
        pod.create_files(hosts, secret)
    # The local-path provisioner creates such volumes. Other deployments store in a volume's root.
    pods[1].data.chmod(0o777)
    pods[1].volume("backups").chmod(0o777)
    pods[2].environment["WATCHWORD_DATA_DIR"] = "/var/lib/watchword"
    print("the pods' namespaces and mounts work:", pods[0].cli("--version").strip())

    pods[0].start()
    wait_for("a waiting pod to be live", lambda: pods[0].probe("livenessProbe"), [pods[0].process])
    assert not pods[0].probe("readinessProbe"), "a pod is ready without its peers"
    for pod in pods[1:]:
        pod.start()
    wait_for_cluster(pods, "first start")
    pods[0].cli("user", "add", "jo")
    assert "https://" in pods[0].cli("owner-link")

    for pod in pods:
        pod.process.terminate()
    for pod in pods:
        status = pod.process.wait(pod.spec["terminationGracePeriodSeconds"])
        assert status == 0, f"{pod.name} stopped with status {status}"
    for pod in pods:
        volumes = [pod.data, pod.volume("backups")]
        run("chgrp", "-R", pod.group, *volumes)
        run("chmod", "-R", "g+rw", *volumes)
        run("find", *volumes, "-type", "d", "-exec", "chmod", "g+xs", "{}", "+")
        pod.start()
    wait_for_cluster(pods, "restart")
    for pod in pods:
        pod.cli("user", "show", "jo")
    print("the user is still there on all nodes")

    upgraded = find_config_map(render("test", "--is-upgrade"), "test-watchword-bootstrap")
    for pod in pods:
        pod.process.kill()
        pod.process.wait()
        run("find", pod.data, "-mindepth", "1", "-delete")
        pod.environment["WATCHWORD_BOOTSTRAP__CREATE_UNTIL"] = upgraded["createUntil"]
    for pod in pods:
        pod.start()
    logs = [WORK / f"{pod.name}.log" for pod in pods]
    wait_for(
        "the pods to refuse a new cluster",
        lambda: all("does not create a cluster" in log.read_text() for log in logs),
        [pod.process for pod in pods],
    )
    assert not any(pod.probe("readinessProbe") for pod in pods)
    print("later, pods with empty volumes create no cluster")
    check_restore(pods)


def check_restore(pods):
    """The manual's procedure, for pods whose data volumes are empty."""
    for pod in pods:
        pod.process.kill()
        pod.process.wait()
        run("find", pod.data, "-mindepth", "1", "-delete")
    stateful_set = find_stateful_set(render("test", "--set", IDS, RESTORE))["spec"]
    assert stateful_set["replicas"] == 1
    (restore,) = stateful_set["template"]["spec"]["initContainers"]
    *own, other = restore["volumeMounts"]
    assert (restore["env"], own) == (pods[0].container["env"], pods[0].container["volumeMounts"])
    target = pods[0].root / other["mountPath"].lstrip("/")
    run("mount", "-o", "remount,bind,rw", pods[0].root)
    target.mkdir(parents=True)
    run("mount", "-o", "remount,bind,ro", pods[0].root)
    run("mount", "--bind", "-o", "ro", pods[1].volume("backups"), target)
    report = run(*pods[0].command(*restore["command"], *restore["args"]))
    assert "restored up to" in report, report
    run("umount", target)
    for pod in pods:
        pod.start()
    wait_for_cluster(pods, "restore")
    for pod in pods:
        pod.cli("user", "show", "jo")
    print("the first pod restores from the backup volumes without a typed key, and the others join it")


def wait_for_cluster(pods, occasion):
    def have_three_voters():
        statuses = [json.loads(pod.cli("status", "--format", "json")) for pod in pods]
        return all(len(status["voters"]) == 3 for status in statuses)

    started, processes = time.monotonic(), [pod.process for pod in pods]
    wait_for("ready pods", lambda: all(pod.probe("readinessProbe") for pod in pods), processes)
    print(f"{occasion}: all pods are ready after {time.monotonic() - started:.1f} s")
    wait_for("three voters", have_three_voters, processes)
    print(f"{occasion}: three voters after {time.monotonic() - started:.1f} s")


class Pod:
    """One replica of the StatefulSet, set up as the kubelet would."""

    def __init__(self, manifests, index):
        stateful_set = find_stateful_set(manifests)
        self.name = f"{stateful_set['metadata']['name']}-{index}"
        self.address, self.link = f"192.0.2.{10 + index}", f"pod{index}"
        self.spec = stateful_set["spec"]["template"]["spec"]
        (self.container,) = self.spec["containers"]
        self.group = self.spec["securityContext"]["fsGroup"]
        self.root = WORK / self.name
        self.data = self.volume("data")
        self.process = None
        fields = {"metadata.name": self.name, "metadata.namespace": NAMESPACE}
        self.environment = {"PATH": "/program"}
        for variable in self.container["env"]:
            if "value" in variable:
                value = self.expand(variable["value"])
            elif reference := variable["valueFrom"].get("configMapKeyRef"):
                value = find_config_map(manifests, reference["name"])[reference["key"]]
            else:
                value = fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
            self.environment[variable["name"]] = value

    def expand(self, text):
        return re.sub(r"\$\((\w+)\)", lambda it: self.environment.get(it[1], it[0]), text)

    def create_network(self):
        run("ip", "netns", "add", self.name)
        peer = ["peer", "name", "eth0", "netns", self.name]
        run("ip", "link", "add", self.link, "up", "master", "pods", "type", "veth", *peer)
        run("ip", "-n", self.name, "address", "add", f"{self.address}/24", "dev", "eth0")
        for link in ("lo", "eth0"):
            run("ip", "-n", self.name, "link", "set", link, "up")

    def create_files(self, hosts, secret):
        for name in ("etc", "usr", "dev", "proc", "program", "tmp"):
            (self.root / name).mkdir(parents=True)
        for name in ("bin", "lib", "lib64"):
            (self.root / name).symlink_to(f"usr/{name}")
        (self.root / "etc/hosts").write_text(hosts)
        (self.root / "etc/nsswitch.conf").write_text("hosts: files\n")
        run("mount", "--bind", self.root, self.root)
        run("mount", "--bind", "-o", "ro", "/usr", self.root / "usr")
        run("mount", "--bind", "-o", "ro", WORK / "program", self.root / "program")
        run("mount", "-t", "proc", "proc", self.root / "proc")
        for device in ("dev/null", "dev/urandom"):
            (self.root / device).touch()
            run("mount", "--bind", f"/{device}", self.root / device)
        for mount in self.container["volumeMounts"]:
            target = self.root / mount["mountPath"].lstrip("/")
            target.mkdir(parents=True)
            access = "ro" if mount.get("readOnly") else "rw"
            run("mount", "--bind", "-o", access, self.create_volume(mount["name"], secret), target)
        if self.container["securityContext"]["readOnlyRootFilesystem"]:
            run("mount", "-o", "remount,bind,ro", self.root)

    def volume(self, name):
        return WORK / "volumes" / self.name / name

    def create_volume(self, name, secret):
        path = self.volume(name)
        path.mkdir(parents=True)
        volume = next((it for it in self.spec["volumes"] if it["name"] == name), None)
        if volume is None:
            (path / "lost+found").mkdir(0o700)
        elif "secret" in volume:
            (path / "..data").mkdir()
            for key, value in secret.items():
                (path / "..data" / key).write_text(value)
                (path / "..data" / key).chmod(volume["secret"]["defaultMode"])
                (path / key).symlink_to(f"..data/{key}")
        run("chown", "-R", f"0:{self.group}", path)
        path.chmod(0o2775)
        return path

    def command(self, *words):
        """Each of these programs replaces itself with the next, so signals reach the node."""
        ids = self.spec["securityContext"]
        return [
            *("nsenter", f"--net=/run/netns/{self.name}", "unshare", "--uts", "--mount"),
            *("sh", "-c", 'hostname "$0" && exec "$@"', self.name, "chroot", self.root),
            *("setpriv", f"--reuid={ids['runAsUser']}", f"--regid={ids['runAsGroup']}"),
            *(f"--groups={self.group}", "--no-new-privs", "--bounding-set=-all"),
            *("env", "-i", *(f"{name}={value}" for name, value in self.environment.items())),
            *words,
        ]

    def start(self):
        words = self.container["command"] + self.container.get("args", [])
        self.process = start(self.name, self.command(*map(self.expand, words)))

    def cli(self, *words):
        return run(*self.command("watchword", *words))

    def probe(self, kind):
        request = self.container[kind]["httpGet"]
        ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        connection = http.client.HTTPConnection(self.address, ports[request["port"]], timeout=5)
        connection.request("GET", request["path"])
        return connection.getresponse().status == 200


def render(release, *values):
    text = run("helm", "template", release, CHART, "--namespace", NAMESPACE, *REQUIRED, *values)
    return [manifest for manifest in yaml.safe_load_all(text) if manifest]


def find_stateful_set(manifests):
    return next(manifest for manifest in manifests if manifest["kind"] == "StatefulSet")


def find_config_map(manifests, name):
    maps = (manifest for manifest in manifests if manifest["kind"] == "ConfigMap")
    return next(it["data"] for it in maps if it["metadata"]["name"] == name)


def run(*words):
    words = [str(word) for word in words]
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, f"{' '.join(words)} failed:\n{done.stdout}{done.stderr}"
    return done.stdout


def start(name, words):
    with (WORK / f"{name}.log").open("a") as log:
        return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def wait_for(what, condition, processes):
    deadline, last_error = time.monotonic() + 90, None
    while time.monotonic() < deadline:
        assert all(it.poll() is None for it in processes), f"a process ended before {what}"
        try:
            if condition():
                return
        except (OSError, http.client.HTTPException) as error:
            last_error = error
        time.sleep(0.1)
    raise TimeoutError(f"timed out waiting for {what}; last error: {last_error}")


if __name__ == "__main__":
    try:
        main()
    except Exception:
        for log_file in sorted(WORK.glob("*.log")):
            print(f"--- {log_file.name}", *log_file.read_text().splitlines()[-15:], sep="\n")
        raise
