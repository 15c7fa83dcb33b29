"""Typical mistakes with Kafka, and their corrections. Usage: with_kafka_python.py NAME wrong|right"""
import os
import random
import string
import sys
from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import NewTopic
from kafka.errors import CommitFailedError

disturbed = {"bootstrap_servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "api_version": (2, 4)}
undisturbed = {"bootstrap_servers": os.environ["UNDISTURBED_KAFKA_BOOTSTRAP_SERVERS"], "api_version": (2, 4)}
topic = "orders-" + "".join(random.choices(string.ascii_lowercase, k=8))
orders = [b"first", b"second"]


def send(**settings):
    producer = KafkaProducer(**settings)
    for order in orders:
        producer.send(topic, order)
        producer.flush()
    producer.close()


def unchecked_send():
    """dpkp/kafka-python#1579: with the defaults, a producer that doesn't look at its results loses records."""
    send(**disturbed, **({"acks": "all", "retries": 100} if is_right else {}))
    reader, partition = KafkaConsumer(**undisturbed, auto_offset_reset="earliest"), TopicPartition(topic, 0)
    reader.assign([partition])
    end, stored = reader.end_offsets([partition])[partition], set()
    while reader.position(partition) < end:
        stored.add(next(reader).value)
    assert stored == set(orders), "an order is missing"


def failed_commit():
    """dpkp/kafka-python#2179: a commit fails after a rebalance, and its exception ends the consumer."""
    send(**undisturbed, acks="all", retries=100)
    consumer = KafkaConsumer(topic, **disturbed, group_id="billing", enable_auto_commit=False,
                             auto_offset_reset="earliest", fetch_max_wait_ms=50)
    # If the topic's metadata arrives after the assignment, the consumer joins again. kafka-python 2.0.2 then
    # hangs if that SyncGroup is lost, so get the metadata first.
    while not consumer.partitions_for_topic(topic):
        pass
    for record in consumer:
        try:
            consumer.commit()
        except CommitFailedError:
            if not is_right:
                raise
        if record.value == orders[-1]:
            break
    consumer.close()


is_right = sys.argv[2] == "right"
KafkaAdminClient(bootstrap_servers=undisturbed["bootstrap_servers"]).create_topics([NewTopic(topic, 1, 3)])
globals()[sys.argv[1]]()
