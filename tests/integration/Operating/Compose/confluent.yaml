# ZooKeeper has a volume for only one of its two folders, and a service creates the topics.
x-brokers: ["localhost:9092"]
volumes: {znodes: {}, records: {}}
services:
  zookeeper:
    image: confluentinc/cp-zookeeper:7.6.0
    environment: {ZOOKEEPER_CLIENT_PORT: 2181}
    volumes: ["znodes:/var/lib/zookeeper/data"]
    healthcheck: {test: "echo ruok | nc -w 2 localhost 2181 | grep imok", retries: 100}
  kafka:
    image: confluentinc/cp-kafka:7.6.0
    depends_on: {zookeeper: {condition: service_healthy}}
    ports: ["9092:9092"]
    volumes: ["records:/var/lib/kafka/data"]
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
    healthcheck: {test: [CMD, nc, -z, localhost, "9092"]}
  topics:
    image: confluentinc/cp-kafka:7.6.0
    command: >-
      bash -c 'cub kafka-ready -b kafka:29092 1 40 &&
      kafka-topics --bootstrap-server kafka:29092 --create --if-not-exists --topic orders --partitions 3'
