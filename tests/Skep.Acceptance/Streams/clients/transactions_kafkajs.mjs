// Commits, aborts and fences transactions with kafkajs, and prints what a read_committed consumer gets.
// usage: node transactions_kafkajs.mjs HOST:PORT,... TOPIC
import kafkajs from 'kafkajs'

const [, , servers, topic] = process.argv
const kafka = new kafkajs.Kafka({ brokers: servers.split(','), logLevel: kafkajs.logLevel.NOTHING })
const partitions = [0, 1, 2]

async function connect() {
  const producer = kafka.producer({ transactionalId: topic, idempotent: true, maxInFlightRequests: 1 })
  await producer.connect()
  return producer
}

async function write(producer, value, offset) {
  const transaction = await producer.transaction()
  await transaction.send({ topic, messages: partitions.map(partition => ({ partition, value })) })
  await transaction.sendOffsets({ consumerGroupId: topic, topics: [{ topic, partitions: [{ partition: 0, offset }] }] })
  return transaction
}

const [first, second] = [await connect(), await connect()]
await (await write(first, 'one', '1')).commit()
// kafkajs asks random brokers, so only some offsets arrive on a connection that has not seen the last abort.
for (let round = 0; round < 40; round++) await (await write(first, 'aborted', '2')).abort()
const fenced = await write(first, 'fenced', '3')
await (await write(second, 'two', '4')).commit()
await (await write(second, 'aborted', '5')).abort()
console.log(await fenced.commit().then(() => 'committed', error => error.type))

const admin = kafka.admin()
await admin.connect()
const [offsets] = await admin.fetchOffsets({ groupId: topic, topics: [topic] })
console.log(`offset ${offsets.partitions.find(p => p.partition === 0).offset}`)

const read = partitions.map(() => [])
const consumer = kafka.consumer({ groupId: `${topic}-reader`, maxWaitTimeInMs: 100 })
await consumer.connect()
await consumer.subscribe({ topic, fromBeginning: true })
await new Promise(resolve => consumer.run({
  eachMessage: async ({ partition, message }) => {
    read[partition].push(`${message.value}`)
    if (read.every(values => values.includes('two'))) resolve()
  },
}))
read.forEach(values => console.log(values.join(' ')))
await Promise.all([first, second, admin, consumer].map(client => client.disconnect()))
