# Three ensemble servers and three brokers. First publish the executable, as ../Containerfile explains.
# Clients run in the same network, and connect to broker-1:9092 or ensemble-1:2181.
x-server: &server
  build: {context: ../.., dockerfile: deploy/Containerfile}
  restart: unless-stopped
  read_only: true
  stop_grace_period: 60s
  ulimits:
    nofile: 100000

services:
  ensemble-1:
    <<: *server
    command: ensemble --config /config/zoo.cfg --id 1
    volumes: [".:/config:ro", "ensemble-1:/data"]
    ports: ["127.0.0.1:12231:8080"]
  ensemble-2:
    <<: *server
    command: ensemble --config /config/zoo.cfg --id 2
    volumes: [".:/config:ro", "ensemble-2:/data"]
    ports: ["127.0.0.1:12232:8080"]
  ensemble-3:
    <<: *server
    command: ensemble --config /config/zoo.cfg --id 3
    volumes: [".:/config:ro", "ensemble-3:/data"]
    ports: ["127.0.0.1:12233:8080"]
  broker-1:
    <<: *server
    command: >-
      broker --config /config/server.properties
      --override broker.id=1 --override advertised.listeners=PLAINTEXT://broker-1:9092
    volumes: [".:/config:ro", "broker-1:/data"]
    ports: ["127.0.0.1:19142:8080"]
    depends_on: [ensemble-1, ensemble-2, ensemble-3]
  broker-2:
    <<: *server
    command: >-
      broker --config /config/server.properties
      --override broker.id=2 --override advertised.listeners=PLAINTEXT://broker-2:9092
    volumes: [".:/config:ro", "broker-2:/data"]
    ports: ["127.0.0.1:19143:8080"]
    depends_on: [ensemble-1, ensemble-2, ensemble-3]
  broker-3:
    <<: *server
    command: >-
      broker --config /config/server.properties
      --override broker.id=3 --override advertised.listeners=PLAINTEXT://broker-3:9092
    volumes: [".:/config:ro", "broker-3:/data"]
    ports: ["127.0.0.1:19144:8080"]
    depends_on: [ensemble-1, ensemble-2, ensemble-3]

volumes:
  ensemble-1:
  ensemble-2:
  ensemble-3:
  broker-1:
  broker-2:
  broker-3:
