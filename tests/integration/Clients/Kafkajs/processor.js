// Copies NAME-in to NAME-out exactly once, with kafkajs: processor.js BOOTSTRAP NAME. It exits at any error.
// kafkajs neither names its consumer in a transaction nor asks for stable offsets. So one instance runs at a time,
// which ends its predecessor's transaction before it reads, and remembers how far it has come.
const { Kafka, logLevel } = require('kafkajs');

const [bootstrap, name] = process.argv.slice(2);
const retry = { initialRetryTime: 50, maxRetryTime: 500, retries: 50 };
const kafka = new Kafka({ clientId: 'kafkajs', brokers: bootstrap.split(','), logLevel: logLevel.ERROR, retry });
const producer = kafka.producer({ transactionalId: name, idempotent: true, maxInFlightRequests: 1, retry });
const consumer = kafka.consumer({ groupId: name, sessionTimeout: 6000, heartbeatInterval: 500, maxWaitTimeInMs: 100 });
const next = new Map();

function fail(e) {
  console.error(e.message);
  consumer.disconnect().finally(() => process.exit(1));
  setTimeout(() => process.exit(1), 1000);
}

async function copy({ batch: { topic, partition, messages } }) {
  const fresh = messages.filter(m => Number(m.offset) >= (next.get(partition) ?? 0));
  if (fresh.length === 0) return;
  const offset = Number(fresh.at(-1).offset) + 1;
  const transaction = await producer.transaction();
  // One partition for each call, because kafkajs repeats a call that fails at one of several leaders with new numbers.
  const messagesOut = fresh.map(m => ({ partition, key: m.key, value: `${m.value}!` }));
  await transaction.send({ topic: `${name}-out`, messages: messagesOut });
  await transaction.sendOffsets({
    consumerGroupId: name,
    topics: [{ topic, partitions: [{ partition, offset: `${offset}` }] }],
  });
  await transaction.commit();
  next.set(partition, offset);
}

async function run() {
  await producer.connect();
  await (await producer.transaction()).abort();
  await consumer.connect();
  await consumer.subscribe({ topic: `${name}-in`, fromBeginning: true });
  let failed = false;
  await consumer.run({
    autoCommit: false,
    eachBatch: async payload => {
      if (!failed) await copy(payload).catch(e => { failed = true; fail(e); });
    },
  });
}

run().catch(fail);
