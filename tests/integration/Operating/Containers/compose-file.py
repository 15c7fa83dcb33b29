#!/usr/bin/python3
"""Runs a compose file with docker-compose under engine.sh, with our image under the names that the file uses.

Each service must get healthy or end well. A client then writes to the brokers in `x-brokers` (with the settings in
`x-client`) and to the ensemble servers in `x-ensemble`. After `down` and `up`, it must find its data again.
"""
import os, shutil, subprocess, sys, time
import docker, yaml
from kazoo.client import KazooClient

engine = docker.DockerClient(os.environ["DOCKER_HOST"])
file = shutil.copy(sys.argv[1], os.environ["HOME"])
spec = yaml.safe_load(open(file))
compose = ["docker-compose", "--host", os.environ["DOCKER_HOST"], "--project-name", "trial", "--file", file]


def run(*arguments, **options):
    return subprocess.run(arguments, check=True, text=True, stdout=subprocess.PIPE, timeout=90, **options).stdout


def is_ready(container):
    state = container.attrs["State"]
    assert state["ExitCode"] == 0, f"{container.name} has failed"
    if not container.attrs["Config"].get("Healthcheck"):
        return container.status == "exited"
    # Without systemd, podman runs a health check only on demand.
    return container.status == "running" and (state["Health"]["Status"] == "healthy" or subprocess.run(
        ["podman", "healthcheck", "run", container.id], stdout=subprocess.DEVNULL).returncode == 0)


def up():
    starting, deadline = subprocess.Popen([*compose, "up", "--detach"]), time.monotonic() + 120
    while not all([starting.poll() == 0, *map(is_ready, engine.containers.list(all=True))]):
        assert not starting.poll() and time.monotonic() < deadline, "not all services are ready"
        time.sleep(0.5)
    with open(os.path.expanduser("~/hosts"), "w") as hosts:
        print("127.0.0.1 localhost", file=hosts)
        for container in engine.containers.list():
            for network in container.attrs["NetworkSettings"]["Networks"].values():
                print(network["IPAddress"], *network["Aliases"], file=hosts)


def write_and_read(count):
    for broker in spec.get("x-brokers", []):
        kcat = ["kcat", "-q", "-m", "60", "-b", broker, *(f"-X{setting}" for setting in spec.get("x-client", []))]
        run(*kcat, "-P", "-t", "trial", input="a\n")
        read = run(*kcat, "-G", f"group-{count}", "-Xauto.offset.reset=earliest", "-c", str(count), "trial")
        assert read == "a\n" * count, f"a group reads {read!r} at {broker}"
    for server in spec.get("x-ensemble", []):
        client = KazooClient(server)
        client.start(90)
        client.create(f"/{server}/n", sequence=True, makepath=True)
        assert len(client.get_children(f"/{server}")) == count
        client.stop()


run("podman", "tag", "reference", *{f"docker.io/{service['image']}" for service in spec["services"].values()})
up()
write_and_read(1)
run(*compose, "down")
up()
write_and_read(2)
