#!/usr/bin/python3
"""Emulates each mode of Testcontainers' Kafka modules for Java, Go and Python, under engine.sh.

Each of them starts a container that waits for a script, learns the published port, copies the script in as root, and
waits for a line in the log.
"""
import io, os, re, subprocess, tarfile, time
import docker

engine = docker.DockerClient(os.environ["DOCKER_HOST"])
CONFLUENT, CLUSTER = "/etc/confluent/docker", "bm90LWEtcmVhbC1jbHVzdA"
RUNNING, STARTED = "Transitioning from RECOVERY to RUNNING", r"\[KafkaServer id=\d+\] started"
NO_CHECKS = f"echo > {CONFLUENT}/ensure"
STEPS = [f". {CONFLUENT}/bash-config", f"{CONFLUENT}/configure", f"{CONFLUENT}/launch"]
PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b";'
SCRAM = 'KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required username="a" password="b"; };'


def zookeeper(file):
    return [f"printf '%s\\n' clientPort=2181 data{{Dir=/var/lib/zookeeper/data,LogDir=/var/lib/zookeeper/log}} >{file}",
            f"zookeeper-server-start {file} &", "export KAFKA_ZOOKEEPER_CONNECT=localhost:2181"]


def formatting(options):
    line = f"kafka-storage format --ignore-formatted {options} -c /etc/kafka/kafka.properties"
    return [f"sed -i /KAFKA_ZOOKEEPER_CONNECT/d {CONFLUENT}/configure", f"echo '{line}' >>{CONFLUENT}/configure"]


def copy(container, path, text, mode):
    entry, archive = tarfile.TarInfo(path), io.BytesIO()
    entry.size, entry.mode = len(text), mode
    with tarfile.open(fileobj=archive, mode="w") as tar:
        tar.addfile(entry, io.BytesIO(text.encode()))
    container.put_archive("/", archive.getvalue())


def check(mode, script, ready, *, path, shell="", own="$HOSTNAME", replaces_entrypoint=False, voter=None, extra=None,
          mechanism=None, **settings):
    """With a voter's host it runs KRaft. `extra` is the host to which a listener for other containers is bound."""
    print(mode, flush=True)
    protocol = "SASL_PLAINTEXT" if mechanism else "PLAINTEXT"
    listeners = [("PLAINTEXT", "0.0.0.0:9093", protocol), ("BROKER", "0.0.0.0:9092", protocol)]
    if extra:
        listeners.insert(0, ("TC-0", f"{extra}:19092", "PLAINTEXT"))
    if voter:
        listeners.insert(0, ("CONTROLLER", "0.0.0.0:9094", "PLAINTEXT"))
        settings.update(node_id=1, process_roles="broker,controller", controller_listener_names="CONTROLLER",
                        controller_quorum_voters=f"1@{voter}:9094")
    if mechanism:
        settings.update(sasl_mechanism_inter_broker_protocol=mechanism)
    settings.update(
        listeners=",".join(f"{name}://{address}" for name, address, _ in listeners),
        listener_security_protocol_map=",".join(f"{name}:{protocol}" for name, _, protocol in listeners),
        broker_id=1, inter_broker_listener_name="BROKER", offsets_topic_replication_factor=1,
        offsets_topic_num_partitions=1, log_flush_interval_messages=2**63 - 1, group_initial_rebalance_delay_ms=0)
    command = ["sh", "-c", f"until [ -f /copied ]; do sleep 0.1; done; {shell} {path}"]
    container = engine.containers.create(
        "reference", name="kafka", network="modules", ports={9093: None},
        environment={f"KAFKA_{key.upper()}": value for key, value in settings.items()}
        | ({"CLUSTER_ID": CLUSTER} if voter else {}),
        **({"entrypoint": command[:1], "command": command[1:]} if replaces_entrypoint else {"command": command}))
    if "opts" in settings:
        copy(container, settings["opts"].split("=")[1], SCRAM, 0o644)
    container.start()
    container.reload()
    broker = f"localhost:{container.ports['9093/tcp'][0]['HostPort']}"
    told = f"PLAINTEXT://{broker},BROKER://{own}:9092" + (",TC-0://kafka:19092" if extra else "")
    copy(container, path, "\n".join(["#!/bin/bash", f"export KAFKA_ADVERTISED_LISTENERS={told}", *script]), 0o755)
    copy(container, "/copied", "", 0o644)       # Otherwise the shell could find half a script.

    deadline = time.monotonic() + 90
    while not re.search(ready, container.logs().decode()):
        container.reload()
        assert container.status == "running" and time.monotonic() < deadline, f"the log lacks {ready}"
        time.sleep(0.2)
    login = [f"security.protocol={protocol}", f"sasl.mechanism={mechanism}", "sasl.username=a", "sasl.password=b"]
    subprocess.run(["round-trip", broker, *(f"-X{setting}" for setting in login if mechanism)], check=True)
    if extra:
        subprocess.run(["round-trip", "kafka:19092", "--network", "modules"], check=True)
    container.kill()
    container.remove(force=True, v=True)


def java():
    path = "/tmp/testcontainers_start.sh"
    plain = {f"listener_name_{name}_{key}": value for name in ("plaintext", "broker")
             for key, value in (("sasl_enabled_mechanisms", "PLAIN"), ("plain_sasl_jaas_config", PLAIN))}
    for name, folder in ("KafkaContainer", "/etc/kafka/docker"), ("ConfluentKafkaContainer", CONFLUENT):
        for mode, options in ("another listener", {"extra": "kafka"}), ("PLAIN", {"mechanism": "PLAIN", **plain}):
            check(f"Java, {name}, {mode}", [f"{folder}/run"], RUNNING, path=path, voter="localhost", **options)

    def deprecated(mode, script, ready, **options):
        check(f"Java, the deprecated KafkaContainer, {mode}", [NO_CHECKS, *script, f"{CONFLUENT}/run"], ready,
              path=path, replaces_entrypoint=True, **options)

    embedded = zookeeper("/tmp/zookeeper.properties")
    deprecated("embedded ZooKeeper", embedded, STARTED, extra="0.0.0.0")
    deprecated("external ZooKeeper", [], STARTED, zookeeper_connect="zookeeper:2181")
    deprecated("KRaft", formatting(f"-t {CLUSTER}"), RUNNING, voter="localhost")
    deprecated("PLAIN and ACLs", embedded, STARTED, mechanism="PLAIN", super_users="User:a",
               authorizer_class_name="kafka.security.authorizer.AclAuthorizer", **plain)
    deprecated("SCRAM", formatting("-t $CLUSTER_ID --add-scram SCRAM-SHA-256=[name=a,password=b]"), RUNNING,
               voter="localhost", mechanism="SCRAM-SHA-256", sasl_enabled_mechanisms="SCRAM-SHA-256",
               opts="-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf")


def go():
    # The module formats with a random id, whatever CLUSTER_ID says.
    script = [STEPS[0], *formatting('-t "$(kafka-storage random-uuid)"'), NO_CHECKS, *STEPS[1:]]
    for voter in "localhost", "kafka":
        check(f"Go, the voter {voter}", script, RUNNING, path="/usr/sbin/testcontainers_start.sh", shell="bash",
              replaces_entrypoint=True, voter=voter, rest_bootstrap_servers="PLAINTEXT://0.0.0.0:9093")


def python():
    options = {"path": "/tc-start.sh", "shell": "sh", "own": "$(hostname -i)"}
    check("Python, ZooKeeper", zookeeper("zookeeper.properties") + STEPS, STARTED, **options)
    check("Python, KRaft", formatting(f"-t {CLUSTER}") + STEPS, "Kafka Server started", voter="kafka", **options)


engine.networks.create("modules")
engine.containers.create(
    "reference", name="zookeeper", network="modules", environment={"ZOOKEEPER_CLIENT_PORT": 2181}).start()
java()
go()
python()
