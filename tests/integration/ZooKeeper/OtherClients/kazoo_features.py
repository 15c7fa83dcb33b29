"""Uses times to live, observers and read-only servers, and fills and lists a tree for the import.

Usage: kazoo_features.py TASK SERVERS [ARGUMENT...]
"""
import logging
import os
import struct
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.protocol.serialization import Create2, Create
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

CONTAINER, TTL, SEQUENTIAL_TTL, LIMIT = 4, 5, 6, 60


class CreateContainer(Create2):
    type = 19


class CreateTtl(Create2):
    """This version of kazoo has no request with a time to live."""
    type = 21

    def serialize(self):
        return Create.serialize(self) + struct.pack("!q", self.ttl)


def connect(**options):
    client = KazooClient(sys.argv[2], **{"timeout": 30, **options})
    client.start(LIMIT)
    return client


def with_ttl(path, ttl, mode=TTL):
    request = CreateTtl(path, b"ttl", OPEN_ACL_UNSAFE, mode)
    request.ttl = ttl
    return request


def call(client, request):
    result = client.handler.async_result()
    client._call(request, result)
    return result.get(timeout=LIMIT)


def outcome(action):
    try:
        action()
        return "ok"
    except KazooException as error:
        return type(error).__name__


def is_deleted_soon(client, path):
    deleted = threading.Event()
    return client.exists(path, watch=lambda _: deleted.set()) is None or deleted.wait(LIMIT)


def ttl(root):
    client = connect()
    client.create(root)
    path, stat = call(client, with_ttl(root + "/long-", 3600_000, SEQUENTIAL_TTL))
    print(path[len(root):], stat.ephemeralOwner, outcome(lambda: client.create(path + "/child")))
    print([outcome(lambda: call(client, with_ttl(root + "/bad", ms))) for ms in (0, -5, 2 ** 40)])
    call(client, with_ttl(root + "/short", 1))
    print(is_deleted_soon(client, root + "/short"), client.get_children(root))
    client.stop()


def fill(root):
    """Writes every kind of znode, and ends without closing its session."""
    client = connect(auth_data=[("digest", "alice:secret")])
    client.create(root, b"\x00\xff")
    client.create(root + "/null", None)
    client.create(root + "/gr\u00fc\u00dfe", b"x" * 100_000)
    client.create(root + "/guarded", acl=[make_digest_acl("alice", "secret", all=True)])
    client.set_acls(root + "/null", [make_acl("ip", "127.0.0.0/8", read=True, write=True)])
    call(client, CreateContainer(root + "/container", b"", OPEN_ACL_UNSAFE, CONTAINER))
    client.create(root + "/container/child")
    call(client, with_ttl(root + "/ttl", 3600_000))
    for name in ("", "/zookeeper_limits", "/zookeeper_stats"):
        client.create("/zookeeper/quota" + root + name, b"count=1000,bytes=-1")
    # The writes go on while ZooKeeper takes snapshots, so those contain parts of later transactions.
    writes = []
    for i in range(200):
        writes += [client.create_async(root + "/n-", b"%d" % i, sequence=True), client.set_async(root, b"%d" % i),
                   client.create_async(root + "/again"), client.create_async(root + "/again/below"),
                   client.delete_async(root + "/again/below"), client.delete_async(root + "/again")]
    for write in writes:
        write.get(timeout=LIMIT)
    for version in (0, 7):
        multi = client.transaction()
        multi.create(root + "/multi%d" % version)
        multi.set_data(root + "/guarded", b"multi", version)
        multi.commit()
    outcome(lambda: client.create(root))
    leaver = connect()
    leaver.create(root + "/gone", ephemeral=True)
    leaver.stop()
    client.create(root + "/ephemeral", ephemeral=True)
    print(client.client_id[0], client.client_id[1].hex(), flush=True)
    os._exit(0)


def dump():
    client = connect(auth_data=[("digest", "alice:secret")])
    paths = ["/"]
    while paths:
        path = paths.pop()
        data, stat = client.get(path)
        print(ascii(path), data if data is None or len(data) < 99 else hash(tuple(data)), tuple(stat),
              client.get_acls(path)[0])
        paths += [path.rstrip("/") + "/" + child for child in sorted(client.get_children(path))]
    client.stop()


def resume(root, session, password):
    client = connect(client_id=(int(session), bytes.fromhex(password)))
    print(client.client_id[0] == int(session), client.create(root + "/n-", sequence=True)[len(root):])
    client.delete(root + "/container/child")
    print(is_deleted_soon(client, root + "/container"))
    client.stop()
    print(connect().exists(root + "/ephemeral"), flush=True)
    os._exit(0)


def read_only():
    """Tells the test to stop the majority, and waits until its server has become read-only."""
    client = connect(read_only=True, connection_retry={"max_tries": -1, "max_delay": 0.2})
    changed = threading.Semaphore(0)
    client.add_listener(lambda state: state == "CONNECTED" and changed.release())
    client.create("/ready", b"before")
    changed.acquire(timeout=LIMIT)
    print(client.client_state, client.command(b"isro"), client.get("/ready")[0], outcome(lambda: client.create("/no")))
    client.stop()


def visit():
    client = connect(read_only=True)
    print(client.client_state, client.get("/ready")[0], outcome(lambda: client.sync("/")))
    client.stop()


logging.disable(logging.CRITICAL)
globals()[sys.argv[1]](*sys.argv[3:])
