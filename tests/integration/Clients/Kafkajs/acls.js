// Lets alice write to the topic t, also in a transaction, and takes the right away again: acls.js BOOTSTRAP PASSWORD
const { Kafka, logLevel, AclResourceTypes, AclOperationTypes, AclPermissionTypes, ResourcePatternTypes } =
  require('kafkajs');

const [bootstrap, password] = process.argv.slice(2);
const as = username => new Kafka({
  brokers: [bootstrap],
  sasl: { mechanism: 'plain', username, password },
  connectionTimeout: 60000,
  logLevel: logLevel.NOTHING,
});
const acl = {
  resourceType: AclResourceTypes.TOPIC,
  resourceName: 't',
  resourcePatternType: ResourcePatternTypes.LITERAL,
  principal: 'User:alice',
  host: '*',
  operation: AclOperationTypes.WRITE,
  permissionType: AclPermissionTypes.ALLOW,
};

async function transact() {
  const producer = as('alice').producer({ transactionalId: 'x', idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  const transaction = await producer.transaction();
  const [sent] = await transaction.send({ topic: 't', messages: [{ value: 'whole' }] });
  await transaction.commit();
  await producer.disconnect();
  return sent.baseOffset;
}

async function run() {
  const [admin, producer] = [as('admin').admin(), as('alice').producer()];
  const send = () => producer.send({ topic: 't', messages: [{ value: 'mine' }] });
  await Promise.all([admin.connect(), producer.connect()]);
  await admin.createAcls({ acl: [acl] });
  console.log('described', (await admin.describeAcls(acl)).resources[0].acls[0].principal);
  console.log('wrote', (await send())[0].baseOffset);
  await admin.createAcls({ acl: [{ ...acl, resourceType: AclResourceTypes.TRANSACTIONAL_ID, resourceName: 'x' }] });
  console.log('committed', await transact());
  console.log('deleted', (await admin.deleteAcls({ filters: [acl] })).filterResponses[0].matchingAcls.length);
  await send().catch(error => console.log(error.type));
  await Promise.all([admin.disconnect(), producer.disconnect()]);
}

run().catch(error => {
  console.error(error);
  process.exit(1);
});
