"""Runs a compose file's Kafka and ZooKeeper services on our image, and tries them as a client would.

    run.py ROOT FILE [--again]

ROOT is the unpacked image, whose configuration (from `buildah inspect`) is in ROOT.json. Each service is a container
of crun, in a network namespace of its own. All of it happens in new namespaces, which end with this script. A volume
that names a path of the host gets an empty folder instead. With --again, the containers are removed and made anew, as
by `down` and `up`, and must still have their data.
"""
import json, os, re, secrets, shlex, shutil, socket, subprocess, sys, tempfile, threading, time
import yaml

USUAL = re.compile(r"(^|/)(confluentinc/(cp-(kafka|server|zookeeper)|confluent-local)|apache/kafka(-native)?"
                   r"|(bitnami(legacy)?|wurstmeister)/(kafka|zookeeper)|library/zookeeper)($|[:@])|^zookeeper($|[:@])")
HOST, PATIENCE = "172.17.0.1", 90


def run(*arguments, check=True, **options):
    done = subprocess.run(arguments, capture_output=True, text=True, **options)
    assert done.returncode == 0 or not check, f"{arguments}: {done.stdout}{done.stderr}"
    return done


def until(what, attempt):
    deadline = time.monotonic() + PATIENCE
    while not (result := attempt()):
        assert time.monotonic() < deadline, f"gave up waiting for {what}"
        time.sleep(0.3)
    return result


def pairs(lines):
    return dict(line.strip().split("=", 1) for line in lines if "=" in line and not line.lstrip().startswith("#"))


def env_file(path):
    return {k: v.strip("'\"") for k, v in pairs(open(path)).items()} if os.path.isfile(path) else {}


def interpolate(node, known):
    if isinstance(node, dict):
        return {key: interpolate(value, known) for key, value in node.items()}
    if isinstance(node, list):
        return [interpolate(value, known) for value in node]
    return re.sub(r"\$\$|\$(\w+)|\$\{(\w+)(?::?([-?])([^}]*))?\}", lambda m: "$" if m[0] == "$$" else
                  known.get(m[1] or m[2]) or (m[4] if m[3] == "-" else ""), node)


def forward(port, address):
    def copy(source, target):
        try:
            while data := source.recv(65536):
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)
        except OSError:
            source.close(), target.close()

    def accept(listener):
        while client := listener.accept()[0]:
            try:
                server = socket.create_connection(address)
            except OSError:
                client.close()
                continue
            for ends in (client, server), (server, client):
                threading.Thread(target=copy, args=ends, daemon=True).start()

    threading.Thread(target=accept, args=[socket.create_server(("", port))], daemon=True).start()


class Service:
    def __init__(self, number, name, spec):
        self.name, self.spec, self.process = name, spec, None
        self.address, self.space = f"172.17.0.{number + 2}", f"n{number}"
        given, files = spec.get("environment") or {}, spec.get("env_file", [])
        self.variables = {}
        for file in [files] if isinstance(files, str) else files:
            self.variables |= env_file(file if isinstance(file, str) else file["path"])
        self.variables |= given if isinstance(given, dict) else pairs(given)
        networks = spec.get("networks") if isinstance(spec.get("networks"), dict) else {}
        self.hostname = spec.get("hostname", secrets.token_hex(6))
        self.names = [self.hostname, name, spec.get("container_name", name)] + [
            alias for network in networks.values() if network for alias in network.get("aliases", [])]
        self.fixed = [network["ipv4_address"] for network in networks.values() if "ipv4_address" in network]

    def connect(self):
        if self.spec.get("network_mode") == "host":
            self.address, self.space = HOST, None
            return
        run("sh", "-ec", f"""ip netns add {self.space}
            ip link add {self.space} type veth peer name eth0 netns {self.space}
            ip link set {self.space} master bridge up; ip -n {self.space} addr add {self.address}/16 dev eth0
            ip -n {self.space} link set eth0 up; ip -n {self.space} link set lo up
            ip -n {self.space} route add default via {HOST}""")
        for address in self.fixed:
            run("ip", "-n", self.space, "addr", "add", address, "dev", "eth0", check=False)
            run("ip", "route", "add", address, "dev", "bridge", check=False)
        for port in self.spec.get("ports") or []:
            text = f"{port.get('published', '')}:{port['target']}" if isinstance(port, dict) else port
            ends = text.split("/")[0].split(":")
            if len(ends) > 1 and ends[-2].isdigit():
                forward(int(ends[-2]), (self.address, int(ends[-1])))

    def mounts(self):
        found = {"/etc/hosts": (f"{work}/hosts", "ro")}
        volumes = [[v.get("source"), v["target"]] if isinstance(v, dict) else v.split(":")
                   for v in self.spec.get("volumes") or []]
        for source, target, *mode in [[None, path] for path in image["Volumes"]] + [
                v if len(v) > 1 else [None, v[0]] for v in volumes]:
            target = os.path.normpath(target)
            if target.endswith((".sock", "localtime", "timezone")):
                continue
            if source and source[0] in "./~":
                path = os.path.normpath(f"{work}/project/{source.replace('..', 'up')}")
                if not os.path.exists(path):
                    os.makedirs(path)
                    # Docker gives the folder to root. With an image that doesn't run as root, people open it up first.
                    if not re.search("wurstmeister|^zookeeper|library/", self.spec["image"]):
                        os.chmod(path, 0o777)
            else:
                path = f"{work}/volumes/{source or secrets.token_hex(32)}/_data"
                if not os.path.exists(path):
                    os.makedirs(path)
                    run("cp", "-a", f"{root}{target}/.", path, check=False)
            found[target] = (path, "ro" if mode and "ro" in mode[0].split(",") else "rw")
        return [{"destination": target, "source": source, "type": "bind", "options": ["bind", mode]}
                for target, (source, mode) in sorted(found.items())]

    def start(self):
        def words(key):
            return shlex.split(self.spec[key]) if isinstance(self.spec[key], str) else self.spec[key]

        self.id = secrets.token_hex(6)
        self.bundle = f"{work}/{self.id}"
        os.mkdir(self.bundle)
        run("cp", "-a", root, f"{self.bundle}/root")
        hostname = self.hostname
        command = words("command") if "command" in self.spec else [] if "entrypoint" in self.spec else image["Cmd"]
        user = [int({"root": 0, "appuser": 1000, "": 1000}.get(part, part))
                for part in self.spec.get("user", image["User"]).split(":")] + [0]
        rights = ["CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_FOWNER"] if user[0] == 0 else []
        config = {
            "ociVersion": "1.0.0", "root": {"path": "root"}, "hostname": hostname,
            "process": {
                "args": (words("entrypoint") if "entrypoint" in self.spec else image["Entrypoint"]) + command,
                "env": [f"{k}={v}" for k, v in (pairs(image["Env"]) | {"HOSTNAME": hostname} | self.variables).items()],
                "user": {"uid": user[0], "gid": user[1]}, "cwd": self.spec.get("working_dir", "/"),
                "capabilities": {kind: rights for kind in ("bounding", "effective", "permitted")}},
            "mounts": [{"destination": "/proc", "type": "proc", "source": "proc"},
                       {"destination": "/dev", "type": "tmpfs", "source": "tmpfs"}] + self.mounts(),
            "linux": {"namespaces": [{"type": kind} for kind in ("pid", "mount", "uts")]
                      + ([{"type": "network", "path": f"/run/netns/{self.space}"}] if self.space else [])}}
        json.dump(config, open(f"{self.bundle}/config.json", "w"))
        self.process = subprocess.Popen([*crun, "run", "--no-new-keyring", "-b", self.bundle, self.id],
                                        stdin=subprocess.PIPE if "stdin_open" in self.spec else subprocess.DEVNULL,
                                        stdout=open(f"{self.bundle}/log", "w"), stderr=subprocess.STDOUT)

    def is_healthy(self):
        assert self.process.poll() in (None, 0), f"{self.name} has ended with {self.process.returncode}"
        test = (self.spec.get("healthcheck") or {}).get("test", ["NONE"])
        test = ["CMD-SHELL", test] if isinstance(test, str) else test
        if test[0] == "NONE":
            return True
        command = test[1:] if test[0] == "CMD" else ["/bin/sh", "-c", " ".join(test[1:])]
        done = run(*crun, "exec", self.id, *command, check=False, stdin=subprocess.DEVNULL)
        if done.returncode != 0:
            open(f"{self.bundle}/health", "w").write(done.stdout + done.stderr)
        return done.returncode == 0

    def log(self):
        return "".join(open(path).read() for path in (f"{self.bundle}/log", f"{self.bundle}/health")
                       if os.path.exists(path))


def up():
    def start(service):
        if service.process:
            return
        needs = service.spec.get("depends_on") or {}
        for name in [name for name in needs if name in services]:
            start(other := services[name])
            condition = needs[name].get("condition") if isinstance(needs, dict) else None
            if condition == "service_healthy":
                until(f"{name} to be healthy", other.is_healthy)
            if condition == "service_completed_successfully":
                until(f"{name} to end", lambda: other.process.poll() == 0)
        service.start()

    for service in services.values():
        start(service)
    for service in services.values():
        until(f"{service.name} to be healthy", service.is_healthy)


def all_run():
    return all(service.process.poll() in (None, 0) or service.is_healthy() for service in services.values())


def kcat(broker, *arguments, **options):
    login = [word for setting in spec.get("x-client", []) for word in ("-X", setting)]
    return run("timeout", "30", "kcat", "-b", broker, *login, *arguments, check=False, **options)


def topics_at(brokers):
    return {one["topic"] for broker in brokers for one in json.loads(kcat(broker, "-L", "-J").stdout)["topics"]}


def try_brokers(expected):
    """Returns an address of each broker, that of the first listener which kcat can reach."""
    def reach(service):
        for port in re.findall(r"://\S+:(\d+)", re.findall("serves clients at (.*)", service.log())[-1]) + ["9092"]:
            for broker in f"{service.address}:{port}", f"localhost:{port}":
                if kcat(broker, "-L", "-m", "1").returncode == 0:
                    return broker

    brokers = []
    for service in [service for service in services.values() if "serves clients at" in service.log()]:
        broker, topic = until(f"a listener of {service.name}", lambda: reach(service)), f"trial-{service.name}"
        if kcat(broker, "-P", "-t", topic, "-X", "message.timeout.ms=9000", input="a\nb\n").returncode != 0:
            run(*crun, "exec", service.id, "kafka-topics", "--create", "--topic", topic, "--bootstrap-server", broker)
            assert kcat(broker, "-P", "-t", topic, input="a\nb\n").returncode == 0, f"{service.name} takes no record"
        read = kcat(broker, "-G", secrets.token_hex(4), "-X", "auto.offset.reset=earliest", "-c", str(expected), topic)
        assert len(read.stdout.split()) == expected, f"a group reads {read.stdout!r} at {service.name}: {read.stderr}"
        brokers.append(broker)
    return brokers


def try_ensemble(expected):
    from kazoo.client import KazooClient
    for service in [service for service in services.values() if "listening for clients" in service.log()]:
        client = KazooClient(f"{service.address}:" + re.search(r"listening for clients on \S+:(\d+)", service.log())[1])
        client.start(PATIENCE)
        for _ in range(2):
            client.create(f"/{service.name}/n", sequence=True, makepath=True)
        assert len(client.get_children(f"/{service.name}")) == expected
        client.stop()


def has_settled(service):
    """A server has logged that it serves. Any other service has ended, or is there to wait."""
    log = service.log()
    return re.search("serves clients at|has a quorum" if "ZAB keeps" in log else "serves clients at|for clients", log) \
        or service.process.poll() == 0 or re.search(r"infinity|tail -f|sleep \d{3}|'tty'", str(service.spec))


def try_all(expected):
    up()
    until("all services", lambda: all_run() and all(map(has_settled, services.values())))
    brokers = try_brokers(expected)
    if not brokers:
        try_ensemble(expected)
    for service in services.values():
        wanted = re.findall(r"--create\b[^&;|\n]*?--topic[ =]['\"]?([\w.-]+)", str(service.spec).replace("\\n", "\n"))
        if "wurstmeister" in service.spec["image"]:
            wanted += re.findall(r"([\w.-]+):\d+:\d", service.variables.get("KAFKA_CREATE_TOPICS", ""))
        until(f"{service.name} to create {wanted}", lambda: not wanted or set(wanted) <= topics_at(brokers))
    assert all_run()


if os.getpid() != 1:
    with tempfile.TemporaryDirectory() as work:
        sys.exit(subprocess.call(["unshare", "--net", "--pid", "--mount-proc", "--fork", "--kill-child",
                                  sys.executable, *sys.argv], env=os.environ | {"WORK": work}))

root, file, work = os.path.abspath(sys.argv[1]), os.path.abspath(sys.argv[2]), os.environ["WORK"]
image = json.load(open(f"{root}.json"))["OCIv1"]["config"]
crun = ["crun", "--root", f"{work}/crun", "--cgroup-manager=disabled"]
os.chmod(work, 0o755)
os.chdir(shutil.copytree(os.path.dirname(file), f"{work}/project"))
yaml.SafeLoader.yaml_implicit_resolvers = {"<": yaml.SafeLoader.yaml_implicit_resolvers["<"]}     # All values are text.
spec = interpolate(yaml.safe_load(open(file)), env_file(".env"))
services = {name: Service(number, name, one) for number, (name, one) in enumerate(spec.get("services", spec).items())
            if isinstance(one, dict) and USUAL.search(one.get("image", ""))}
assert services, "no service has one of the usual images"
open(f"{work}/hosts", "w").write(f"127.0.0.1 localhost\n{HOST} host.docker.internal\n" + "".join(
    f"{HOST if one.spec.get('network_mode') == 'host' else one.address} {' '.join(one.names)}\n"
    for one in services.values()))
# The containers need no cgroups, and crun doesn't start where it sees both of their versions.
run("sh", "-ec", f"""mount -t tmpfs tmpfs /sys/fs/cgroup; mount -t tmpfs tmpfs /run
    mount --bind {work}/hosts /etc/hosts; ip link set lo up
    ip link add name bridge type bridge; ip addr add {HOST}/16 dev bridge; ip link set dev bridge up""")
for one in services.values():
    one.connect()
# An advertised address that belongs to no container is one of its author's machine.
for address in set(re.findall(r"\b(?:10|172|192)(?:\.\d+){3}\b", str([one.variables for one in services.values()]))):
    if all(address not in one.fixed for one in services.values()):
        run("ip", "addr", "add", address, "dev", "lo", check=False)
try:
    try_all(expected=2)
    if "--again" in sys.argv:
        for one in reversed(services.values()):
            run(*crun, "kill", one.id, "TERM", check=False)
            one.process.wait(PATIENCE)
            one.process = None
        try_all(expected=4)
finally:
    for one in services.values():
        print(f"--- {one.name}\n{one.log()[-6000:]}" if one.process else f"--- {one.name} hasn't started")
