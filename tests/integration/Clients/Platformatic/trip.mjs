// Produces with several codecs and in two transactions, and prints what a group reads: trip.mjs BOOTSTRAP TOPIC
import { Admin, Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka';

const [bootstrap, topic] = process.argv.slice(2);
const client = { clientId: 'platformatic', bootstrapBrokers: bootstrap.split(','), retries: 100, retryDelay: 200 };
const record = value => ({ messages: [{ topic, key: 'key', value }] });

const admin = new Admin(client);
await admin.createTopics({ topics: [topic], partitions: 3, replicas: 3 });

const producer = new Producer({ ...client, serializers: stringSerializers, idempotent: true });
for (const compression of ['none', 'gzip', 'snappy', 'lz4'])
  await producer.send({ ...record(compression), compression });

const transactional =
  new Producer({ ...client, serializers: stringSerializers, idempotent: true, transactionalId: topic });
for (const value of ['aborted', 'committed']) {
  const transaction = await transactional.beginTransaction();
  await transaction.send(record(value));
  await (value === 'committed' ? transaction.commit() : transaction.abort());
}

const consumer = new Consumer({ ...client, groupId: topic, deserializers: stringDeserializers });
const stream = await consumer.consume({ topics: [topic], mode: 'earliest', isolationLevel: 1, maxWaitTime: 200 });
const read = [];
for await (const message of stream) {
  read.push(message.value);
  await message.commit();
  if (message.value === 'committed') break;
}
await Promise.all([consumer.close(true), transactional.close(), producer.close(), admin.close()]);
console.log(read.join(' '));
