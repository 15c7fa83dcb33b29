x-brokers: ["localhost:9092"]
volumes: {znodes: {}, records: {}}
services:
  zookeeper:
    image: wurstmeister/zookeeper
    volumes: ["znodes:/opt/zookeeper-3.4.13/data"]
    healthcheck: {test: "echo stat | nc localhost 2181 | grep Mode"}
  kafka:
    image: wurstmeister/kafka
    hostname: kafka
    depends_on: [zookeeper]
    ports: ["9092:9092"]
    volumes: ["records:/kafka"]
    environment:
      HOSTNAME_COMMAND: "route -n | awk '/UG/{print $$2}'"
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_CREATE_TOPICS: orders:3:1,stock:1:1:compact
    healthcheck: {test: "$$KAFKA_HOME/bin/kafka-topics.sh --zookeeper zookeeper:2181 --list | grep stock"}
