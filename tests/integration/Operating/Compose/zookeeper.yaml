x-servers: &servers server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
x-ensemble: [zoo1, zoo2, zoo3]
volumes: {one: {}, three-log: {}}
services:
  zoo1:
    image: zookeeper:3.9
    environment: {ZOO_MY_ID: 1, ZOO_SERVERS: *servers}
    volumes: ["one:/data"]
    healthcheck: {test: [CMD, zkServer.sh, status]}
  zoo2:
    image: zookeeper:3.9
    command: zkServer.sh start-foreground
    environment: {ZOO_MY_ID: 2, ZOO_SERVERS: *servers}
    user: root      # Docker creates these folders for root.
    volumes: ["./two:/data", "./two-log:/datalog"]
    healthcheck: {test: "./bin/zkCli.sh ls /"}
  zoo3:
    image: zookeeper:3.9
    environment: {ZOO_MY_ID: 3, ZOO_SERVERS: *servers}
    volumes: ["three-log:/datalog"]
    healthcheck: {test: "echo srvr | nc localhost 2181 | grep Mode"}
