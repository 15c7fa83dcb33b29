"""Takes an ensemble from 1 voter to 3, to 5 and to 3 others, under writers, and kills its leader in between.

Usage: kazoo_members.py PROGRAM FOLDER FIRST_OF_16_PORTS ZKCLI. Prints the longest wait of a write.
"""
import logging, os, socket, subprocess, sys, threading, time
from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss, NewConfigNoQuorumError, NodeExistsError
from kazoo.security import make_digest_acl_credential

program, folder, first, zkcli = sys.argv[1:]
logging.disable(logging.CRITICAL)
running, acknowledged, waits, failures, stop = {}, [], [], [], threading.Event()
port = lambda id: int(first) + id - 1
line = lambda id: f"server.{id}=127.0.0.1:{port(id) + 8}:{id}:participant;127.0.0.1:{port(id)}"


def until(holds):
    deadline = time.monotonic() + 120
    while not (result := holds()):
        assert not failures and time.monotonic() < deadline, failures
        time.sleep(0.02)
    return result


def mode(id):
    try:
        with socket.create_connection(("127.0.0.1", port(id))) as server:
            server.sendall(b"srvr")
            return server.makefile().read().partition("Mode: ")[2].partition("\n")[0]
    except OSError:
        return ""


def start(id, listed=None):
    if listed:
        os.makedirs(f"{folder}/{id}")
        with open(f"{folder}/{id}/zoo.cfg", "w") as file:
            print(f"dataDir={folder}/{id}/data", "tickTime=2000", "reconfigEnabled=true", "standaloneEnabled=false",
                  "DigestAuthenticationProvider.superDigest=" + make_digest_acl_credential("super", "secret"),
                  "admin.enableServer=false", "snapCount=500", *map(line, listed), sep="\n", file=file)
    running[id] = subprocess.Popen(
        [program, "ensemble", "--config", f"{folder}/{id}/zoo.cfg", "--id", str(id), "--until-stdin-ends"],
        stdin=subprocess.PIPE, stdout=open(f"{folder}/{id}/log", "a"), stderr=subprocess.STDOUT)
    until(lambda: mode(id))


def kill(id):
    running[id].kill()
    running.pop(id).wait()


def progress():
    wanted = len(acknowledged) + 100
    until(lambda: len(acknowledged) > wanted)


def kill_leader(voters):
    leader = until(lambda: next((id for id in voters if mode(id) == "leader"), None))
    kill(leader)
    progress()
    start(leader)


def connect(**options):
    client = KazooClient(",".join(f"127.0.0.1:{port(id)}" for id in range(1, 9)), timeout=30,
                         connection_retry=dict(max_tries=-1, max_delay=0.1), **options)
    client.add_listener(lambda state: state == KazooState.LOST and failures.append("a session has expired"))
    client.start(60)
    return client


def write(client, name):
    client.create(f"/owner-{name}", ephemeral=True)
    while not stop.wait(0.005):
        path, began = f"{name}-{len(acknowledged)}", time.monotonic()
        while True:
            try:
                client.create("/" + path)
                break
            except NodeExistsError:
                break
            except ConnectionLoss:
                pass
        waits.append(time.monotonic() - began)
        acknowledged.append(path)


def change(joining=None, members=None):
    try:
        return admin.reconfig(joining and ",".join(map(line, joining)), None, members and ",".join(map(line, members)))
    except (NewConfigNoQuorumError, ConnectionLoss):
        return None


def expect(voters):
    admin.retry(admin.sync, "/")
    text, stat = admin.retry(admin.get, "/zookeeper/config")
    assert text.decode().split("\n") == [*map(line, voters), f"version={stat.mzxid:x}"], text


threading.excepthook = lambda failed: failures.append(failed.exc_value)
try:
    start(1, [1])
    admin = connect(auth_data=[("digest", "super:secret")], command_retry=dict(max_tries=-1, max_delay=0.1))
    writers = [threading.Thread(target=write, args=(connect(), name), daemon=True) for name in "abc"]
    for writer in writers: writer.start()
    progress()

    assert change(joining=[2, 3]) is None
    for id in 2, 3: start(id, [1, 2, 3])
    until(lambda: change(joining=[2, 3]))
    expect([1, 2, 3])
    kill_leader([1, 2, 3])

    for id in 4, 5: start(id, [1, id])
    typed = f"addauth digest super:secret\nreconfig -add {line(4)},{line(5)}\nquit\n"
    shown = subprocess.run([zkcli, "-waitforconnection", "-server", f"127.0.0.1:{port(2)}"],
                           input=typed, text=True, capture_output=True)
    assert "Committed new configuration" in shown.stdout, shown
    expect([1, 2, 3, 4, 5])
    kill_leader([1, 2, 3, 4, 5])

    for id in 6, 7, 8: start(id, [1, 2, 3, 4, 5, id])
    progress()
    until(lambda: change(members=[6, 7, 8]))
    for id in 1, 2, 3, 4, 5: kill(id)
    expect([6, 7, 8])
    progress()
    kill_leader([6, 7, 8])

    stop.set()
    for writer in writers: writer.join()
    expect([6, 7, 8])
    assert not failures, failures
    assert set(admin.get_children("/")) == {*acknowledged, "owner-a", "owner-b", "owner-c", "zookeeper"}
    print(f"{len(acknowledged)} writes, none lost, longest wait {max(waits):.2f} s")
finally:
    for id in [*running]: kill(id)
