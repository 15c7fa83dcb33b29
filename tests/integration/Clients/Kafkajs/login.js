// Logs in, sends records and reads them in a group: login.js BOOTSTRAP TOPIC MECHANISM USER SECRET [CA_FILE]
const fs = require('fs');
const { Kafka, logLevel } = require('kafkajs');

const [bootstrap, topic, mechanism, username, secret, ca] = process.argv.slice(2);
const kafka = new Kafka({
  brokers: [bootstrap],
  logLevel: logLevel.NOTHING,
  connectionTimeout: 30000,
  authenticationTimeout: 30000,
  retry: { initialRetryTime: 100, retries: 50 },
  ssl: ca ? { ca: [fs.readFileSync(ca)] } : false,
  sasl: { mechanism, username, password: secret, oauthBearerProvider: async () => ({ value: secret }) },
});

async function run() {
  const producer = kafka.producer();
  await producer.connect();
  for (const value of ['a', 'b', 'c']) await producer.send({ topic, messages: [{ value }] });

  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => {
      process.stdout.write(message.value);
      if (message.value.toString() === 'c') process.exit(0);
    },
  });
}

run().catch(error => {
  console.log(`${error.name}: ${error.message}`);
  process.exit(1);
});
