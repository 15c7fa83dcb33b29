// Runs each mode of Testcontainers' Kafka module for Node, under engine.sh.
import { execFileSync, execSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { KafkaContainer } from "@testcontainers/kafka";
import { GenericContainer, Network, Wait } from "testcontainers";

process.chdir(process.env.HOME);
execSync(`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key.pem -out ca.pem &&
  openssl pkcs12 -export -in ca.pem -inkey key.pem -passout pass:secret -out keys.pfx`, { stdio: "pipe" });
const store = { content: readFileSync("keys.pfx"), passphrase: "secret" };
const sasl = { mechanism: "SCRAM-SHA-512", user: { name: "ann", password: "first" } };
const secure = { port: 9096, sasl, keystore: store, truststore: store };
const login = ["security.protocol=SASL_SSL", "ssl.ca.location=ca.pem", `sasl.mechanism=${sasl.mechanism}`,
  "sasl.username=ann", "sasl.password=first"];

const kafka = (tag = "7.99.0") => new KafkaContainer(`confluentinc/cp-kafka:${tag}`);

async function check(mode, container, port = 9093, settings = []) {
  console.log(mode);
  const started = await container.start();
  const broker = `${started.getHost()}:${started.getMappedPort(port)}`;
  // Without a wait strategy, the module returns as soon as it has copied its script. -E lets kcat try again.
  execFileSync("round-trip", [broker, "-E", ...settings.map(setting => `-X${setting}`)], { stdio: "inherit" });
  await started.stop();
}

const network = await new Network().start();
await new GenericContainer("reference").withNetwork(network).withNetworkAliases("zookeeper")
  .withEnvironment({ ZOOKEEPER_CLIENT_PORT: "2181" }).withExposedPorts(2181).start();

await check("embedded ZooKeeper", kafka());
await check("waiting for the ports", kafka().withWaitStrategy(Wait.forListeningPorts()));
await check("external ZooKeeper", kafka().withNetwork(network).withZooKeeper("zookeeper", 2181));
await check("KRaft", kafka("8.99.0"));
await check("KRaft before 7.4", kafka("7.3.99").withKraft());
await check("KRaft in a network", kafka().withKraft().withNetwork(network).withNetworkAliases("kafka"));
await check("SASL_SSL with ZooKeeper", kafka().withSaslSslListener(secure), secure.port, login);
await check("SASL_SSL with KRaft", kafka().withKraft().withSaslSslListener(secure), secure.port, login);
