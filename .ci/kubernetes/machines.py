"""Plays what a control plane lacks without a container engine: five kubelets, DNS, a provisioner of volumes, and cert-manager.

A pod is a process with its own network, host name, user and read-only root. It gets only what its specification says.
Not played: limits of resources, seccomp, the files of base images, updates of secrets, and the renewal of certificates.
"""
import base64
import itertools
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path

IMAGES, RUN = Path(sys.argv[1], "images"), Path(sys.argv[1], "run")
CORE, CERT_MANAGER = "/api/v1/namespaces/default", "/apis/cert-manager.io/v1/namespaces/default"
DOTNET = Path(shutil.which("dotnet")).resolve().parent
ANY_SERVER = ssl._create_unverified_context()       # as a kubelet probes


def call(path, method="GET", body=None):
    """Calls the API server. Returns None for an object that is missing, or was replaced."""
    kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
    data = body and json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:8001{path}", data, {"Content-Type": kind}, method=method)
    try:
        with urllib.request.urlopen(request) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as failure:
        if failure.code in (404, 409):
            return None
        raise RuntimeError(failure.read()) from failure


def list_all(path):
    return (call(path) or {"items": []})["items"]


def run(*command):
    subprocess.run([str(word) for word in command], check=True, capture_output=True)


def get_date():
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


class Pod(threading.Thread):
    numbers = itertools.count(2)

    def __init__(self, pod):
        super().__init__(daemon=True)
        self.name, self.uid, self.spec = pod["metadata"]["name"], pod["metadata"]["uid"], pod["spec"]
        [self.container] = self.spec["containers"]
        number = next(Pod.numbers)
        self.network, self.ip = f"pod{number}", f"10.88.0.{number}"
        self.is_deleted = threading.Event()
        self.restarts = 0

    def run(self):
        run("ip", "netns", "add", self.network)
        run("ip", "link", "add", self.network, "up", "master", "pods", "type", "veth", "peer", "eth0", "netns", self.network)
        for command in (f"address add {self.ip}/16 dev eth0", "link set eth0 up", "link set lo up"):
            run("ip", "-n", self.network, *command.split())

        while True:
            code = self.run_container()
            if self.spec["restartPolicy"] == "Never" or self.is_deleted.wait(timeout=3):
                break
            self.restarts += 1
            self.say("is restarted")

        self.report("Failed" if code else "Succeeded", {"terminated": {"exitCode": code, "finishedAt": get_date()}})
        run("ip", "netns", "delete", self.network)
        self.is_deleted.wait()
        call(f"{CORE}/pods/{self.name}", "DELETE", {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})

    def run_container(self):
        with open(RUN / "logs" / self.name, "a") as log:
            sandbox = subprocess.Popen(self.create_command(), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

        # A pod may be deleted while it starts, and a signal would be lost until the sandbox has created the process.
        while sandbox.poll() is None and not self.find_processes(sandbox):
            time.sleep(0.01)
        self.say("starts")
        self.probe_until_end(sandbox)
        if sandbox.poll() is None:
            self.stop(sandbox)
        self.say(f"exits with {sandbox.wait()}")
        return sandbox.returncode

    def create_command(self):
        image = IMAGES / self.container["image"].split(":")[0]
        dockerfile = dict(re.findall(r"^(USER|WORKDIR|ENTRYPOINT) (.*)", (image / "Dockerfile").read_text(), re.MULTILINE))
        security = self.spec["securityContext"]
        user = security.get("runAsUser", dockerfile["USER"])

        command = ["ip", "netns", "exec", self.network, "bwrap", "--unshare-uts", "--hostname", self.spec.get("hostname", self.name)]
        for folder in ("/usr", "/lib", "/lib64", "/etc", "/proc", "/sys"):
            command += ["--ro-bind-try", folder, folder]
        command += ["--dev", "/dev", "--ro-bind", DOTNET, "/dotnet", "--ro-bind", image, "/app", "--ro-bind", RUN / "hosts", "/etc/hosts"]
        for mount in self.container.get("volumeMounts", []):
            command += ["--ro-bind" if mount.get("readOnly") else "--bind", self.create_volume(mount["name"]), mount["mountPath"]]
        command += ["--remount-ro", "/", "--chdir", dockerfile["WORKDIR"], "--clearenv"]
        for name, value in self.get_variables().items():
            command += ["--setenv", name, value]
        command += ["setpriv", "--reuid", user, "--regid", security.get("runAsGroup", user), "--groups", security.get("fsGroup", user)]
        return [str(word) for word in command + json.loads(dockerfile["ENTRYPOINT"]) + self.container.get("args", [])]

    def get_variables(self):
        variables = {"PATH": "/dotnet:/usr/bin", "HOME": "/home/app", "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "true"}
        for source in self.container.get("envFrom", []):
            variables |= call(f"{CORE}/configmaps/{source['configMapRef']['name']}")["data"]
        return variables | {variable["name"]: variable.get("value", "") for variable in self.container.get("env", [])}

    def create_volume(self, name):
        [volume] = [volume for volume in self.spec["volumes"] if volume["name"] == name]
        folder = RUN / "pods" / self.uid / name
        if claim := volume.get("persistentVolumeClaim"):
            folder = RUN / "volumes" / call(f"{CORE}/persistentvolumeclaims/{claim['claimName']}")["spec"]["volumeName"]
        folder.mkdir(parents=True, exist_ok=True)
        if group := self.spec["securityContext"].get("fsGroup"):
            os.chown(folder, 0, group)
            folder.chmod(0o2775)
        if "secret" in volume:
            while not (secret := call(f"{CORE}/secrets/{volume['secret']['secretName']}")):
                time.sleep(0.5)
            for file, content in secret["data"].items():
                (folder / file).write_bytes(base64.b64decode(content))
        return folder

    def probe_until_end(self, sandbox):
        probes = {kind: self.container[f"{kind}Probe"] for kind in ("startup", "liveness", "readiness") if f"{kind}Probe" in self.container}
        due, failures = dict.fromkeys(probes, 0), dict.fromkeys(probes, 0)
        is_ready, reported = "readiness" not in probes, None
        while sandbox.poll() is None and not self.is_deleted.wait(timeout=0.1):
            if is_ready != reported:
                self.report("Running", {"running": {}}, reported := is_ready)
            for kind in ["startup"] if "startup" in probes else list(probes):
                probe = probes[kind]
                if time.monotonic() < due[kind]:
                    continue
                due[kind] = time.monotonic() + probe["periodSeconds"]
                failures[kind] = 0 if self.request(probe["httpGet"], probe["timeoutSeconds"]) == 200 else failures[kind] + 1
                has_failed = failures[kind] >= probe["failureThreshold"]
                if kind == "readiness":
                    is_ready = failures[kind] == 0 or (is_ready and not has_failed)
                elif has_failed:
                    return
                elif kind == "startup" and failures[kind] == 0:
                    del probes[kind]

    def stop(self, sandbox):
        deadline = time.monotonic() + self.spec["terminationGracePeriodSeconds"]
        if hook := self.container.get("lifecycle", {}).get("preStop"):
            self.say(f"has the answer {self.request(hook['httpGet'], deadline - time.monotonic())} to its hook")
        self.send(signal.SIGTERM, sandbox)
        try:
            sandbox.wait(timeout=max(2, deadline - time.monotonic()))
        except subprocess.TimeoutExpired:
            self.say("is killed")
            self.send(signal.SIGKILL, sandbox)

    def send(self, number, sandbox):
        for process in self.find_processes(sandbox):
            os.kill(process, number)

    def find_processes(self, sandbox):
        return set(map(int, subprocess.check_output(["ip", "netns", "pids", self.network]).split())) - {sandbox.pid}

    def request(self, action, timeout):
        url = f"{action['scheme'].lower()}://{self.ip}:{action['port']}{action['path']}"
        try:
            with urllib.request.urlopen(url, timeout=timeout, context=ANY_SERVER) as answer:
                return answer.status
        except OSError as failure:
            return getattr(failure, "code", None)

    def report(self, phase, state, is_ready=False):
        container = {"name": self.container["name"], "image": self.container["image"], "imageID": "", "restartCount": self.restarts}
        call(f"{CORE}/pods/{self.name}/status", "PATCH", {"status": {
            "phase": phase, "podIP": self.ip, "podIPs": [{"ip": self.ip}],
            "conditions": [{"type": "Ready", "status": str(is_ready), "lastTransitionTime": get_date()}],
            "containerStatuses": [container | {"ready": is_ready, "state": state}]}})

    def say(self, event):
        print(f"{get_date()} {self.name} {event}")


def publish_names():
    """Gives the pods of headless services their names, as far as the real controller publishes them."""
    lines = ["127.0.0.1 localhost"]
    for group in list_all("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"):
        service = group["metadata"]["labels"]["kubernetes.io/service-name"]
        named = [pod for pod in group["endpoints"] or [] if "hostname" in pod and pod["conditions"]["ready"]]
        lines += [f"{pod['addresses'][0]} {pod['hostname']}.{service}.default.svc" for pod in named]
    with open(RUN / "hosts", "r+") as hosts:        # the pods have mounted this very file, and must never see it empty
        hosts.write("\n".join(lines).ljust(2000) + "\n")


def provide_volumes():
    for claim in list_all(f"{CORE}/persistentvolumeclaims"):
        if claim["status"]["phase"] == "Pending":
            reference = {key: claim["metadata"][key] for key in ("name", "namespace", "uid")}
            call("/api/v1/persistentvolumes", "POST", {"metadata": {"name": reference["uid"]}, "spec": {
                "claimRef": reference, "accessModes": claim["spec"]["accessModes"], "capacity": claim["spec"]["resources"]["requests"],
                "hostPath": {"path": str(RUN / "volumes" / reference["uid"])}}})


def issue_certificate(spec):
    folder = RUN / "issued" / spec["secretName"]
    if folder.exists() or not (issuer := call(f"{CERT_MANAGER}/issuers/{spec['issuerRef']['name']}")):
        return

    signer, authority = [], folder
    if "ca" in issuer["spec"]:
        authority = RUN / "issued" / issuer["spec"]["ca"]["secretName"]
        signer = ["-CA", authority / "tls.crt", "-CAkey", authority / "tls.key"]
        if not authority.exists():
            return

    extensions = ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign"] if spec.get("isCA") else [
        "extendedKeyUsage=" + ",".join(usage.replace(" auth", "Auth") for usage in spec["usages"] if usage.endswith(" auth")),
        "subjectAltName=" + ",".join(f"URI:{uri}" for uri in spec["uris"])]
    folder.mkdir(parents=True)
    run("openssl", "ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", folder / "tls.key")
    run("openssl", "req", "-new", "-x509", "-config", "/dev/null", "-key", folder / "tls.key", "-subj", f"/CN={spec['commonName']}",
        "-out", folder / "tls.crt", *signer, *[f"-addext={extension}" for extension in extensions])
    shutil.copy(authority / "tls.crt", folder / "ca.crt")
    files = {file.name: file.read_text() for file in folder.iterdir()}
    call(f"{CORE}/secrets", "POST", {"metadata": {"name": spec["secretName"]}, "stringData": files})


def register():
    for name in ("machine-1", "machine-2", "machine-3", "machine-4", "machine-5"):
        call("/api/v1/nodes", "POST", {
            "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
            "status": {"capacity": {"cpu": "8", "memory": "16Gi", "pods": "50"}, "conditions": [{"type": "Ready", "status": "True"}]}})
    any_object = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    for kind in ("Issuer", "Certificate"):
        plural = f"{kind.lower()}s"
        call("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "POST", {"metadata": {"name": f"{plural}.cert-manager.io"}, "spec": {
            "group": "cert-manager.io", "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": any_object}]}})


def main():
    (RUN / "logs").mkdir()
    (RUN / "hosts").touch()
    register()
    pods = {}
    while True:
        time.sleep(0.5)
        publish_names()
        provide_volumes()
        for certificate in list_all(f"{CERT_MANAGER}/certificates"):
            issue_certificate(certificate["spec"])

        scheduled = {pod["metadata"]["uid"]: pod for pod in list_all(f"{CORE}/pods") if "nodeName" in pod["spec"]}
        for uid in scheduled.keys() - pods.keys():
            pods[uid] = Pod(scheduled[uid])
            pods[uid].start()
        for uid, pod in pods.items():
            if uid not in scheduled or "deletionTimestamp" in scheduled[uid]["metadata"]:
                pod.is_deleted.set()


main()
