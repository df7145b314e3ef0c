// Asks a broker by kafkajs, and prints what came of it.
// usage: node kafkajs.mjs HOST:PORT SCENARIO TOPIC [ARGUMENT...]
import kafkajs from 'kafkajs'

const { CompressionTypes, ConfigResourceTypes, Kafka, logLevel } = kafkajs
const [, , server, scenario, ...args] = process.argv
const patience = 20_000
const kafka = new Kafka({ brokers: [server], logLevel: logLevel.NOTHING })
const admin = kafka.admin()

const text = part => part === null ? '-' : part.length < 1000 ? part.toString() : `${part.length} bytes`

const numbers = (count, more = () => ({})) => Array.from({ length: count }, (_, i) => ({ value: `${i}`, ...more(i) }))

async function until(what, isSo) {
  const end = Date.now() + patience
  while (!isSo()) {
    if (Date.now() > end) throw new Error(`${what} did not come within ${patience} ms`)
    await new Promise(resolve => setTimeout(resolve, 10))
  }
}

async function produce(topic, messages, { compression, ...options } = {}) {
  const producer = kafka.producer(options)
  await producer.connect()
  await producer.send({ topic, messages, compression })
  await producer.disconnect()
}

// A member of a group that reads all that it gets.
async function join(topic, onMessage = async () => {}) {
  const consumer = kafka.consumer({ groupId: topic, sessionTimeout: 6000, heartbeatInterval: 200, maxWaitTimeInMs: 100 })
  const member = { consumer, partitions: 0, messages: [] }
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => { member.partitions = (payload.memberAssignment[topic] ?? []).length })
  consumer.on(consumer.events.REBALANCING, () => { member.partitions = 0 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    autoCommit: false,
    eachMessage: async ({ message }) => { member.messages.push(message); await onMessage(message) }
  })
  return member
}

async function shares(what, members) {
  const had = () => members.map(member => member.partitions).sort()
  await until(what, () => had().reduce((sum, n) => sum + n) === 4 && had().at(-1) - had()[0] <= 1)
  console.log(`${what}: ${had().join(' ')}`)
}

const scenarios = {
  // Records of all kinds come back as they were sent.
  async records(topic, ...codecs) {
    for (const codec of codecs) {
      console.log(codec)
      await produce(`${topic}-${codec}`, [
        { key: 'key', value: 'value', headers: { trace: '1' } },
        { value: 'without key' },
        { key: 'deleted', value: null },
        { key: 'large', value: Buffer.alloc(900_000, 'x') }
      ], { compression: codec === 'gzip' ? CompressionTypes.GZIP : CompressionTypes.None })
      const { consumer, messages } = await join(`${topic}-${codec}`)
      await until('all records', () => messages.length === 4)
      for (const { offset, key, value, headers } of messages) {
        const said = Object.entries(headers).map(([name, value]) => `${name}=${text(value)}`)
        console.log(`${offset}: ${text(key)}, ${text(value)} ${said.join(' ')}`.trimEnd())
      }
      await consumer.disconnect()
    }
  },

  // An idempotent producer's records come once, and in their order.
  async order(topic) {
    const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
    await producer.connect()
    for (let i = 0; i < 50; i++) {
      await producer.send({ topic, messages: Array.from({ length: 100 }, (_, j) => ({ value: `${100 * i + j}` })) })
    }
    await producer.disconnect()
    const { consumer, messages } = await join(topic)
    await until('all records', () => messages.length >= 5000)
    console.log(messages.every(({ value }, i) => value.toString() === `${i}`) ? 'each once and in order' : 'other than sent')
    await consumer.disconnect()
  },

  // Members of a group share its partitions, whoever joins and leaves.
  async group(topic) {
    await admin.createTopics({ topics: [{ topic, numPartitions: 4 }] })
    const members = []
    for (const what of ['one member', 'a second', 'a third']) {
      members.push(await join(topic))
      await shares(what, members)
    }
    await members.shift().consumer.disconnect()
    await shares('the first has left', members)
    await Promise.all(members.map(member => member.consumer.disconnect()))
  },

  // A group goes on where it has committed.
  async offsets(topic) {
    await produce(topic, numbers(10))
    const first = await join(topic)
    await until('records', () => first.messages.length >= 5)
    await first.consumer.commitOffsets([{ topic, partition: 0, offset: '5' }])
    await first.consumer.disconnect()
    const second = await join(topic)
    await until('records', () => second.messages.length > 0)
    console.log(`after 4 comes ${second.messages[0].value}`)
    await second.consumer.disconnect()
    const [{ partitions: [{ offset }] }] = await admin.fetchOffsets({ groupId: topic, topics: [topic] })
    const [{ low, high }] = await admin.fetchTopicOffsets(topic)
    console.log(`committed ${offset} of ${low} to ${high}`)
  },

  // Reading can begin at a time.
  async by_time(topic) {
    const firstMs = Date.now() - 3_600_000 // Within the retention time, or the broker would delete the records.
    await produce(topic, numbers(10, i => ({ timestamp: `${firstMs + 1000 * i}` })))
    const [{ offset }] = await admin.fetchTopicOffsetsByTimestamp(topic, firstMs + 3500)

    // Where there is none, kafkajs gives the end of the partition.
    const [{ offset: after }] = await admin.fetchTopicOffsetsByTimestamp(topic, firstMs + 60_000)

    // To seek while records are read is a race in kafkajs, so the group is given the offset.
    const first = await join(topic)
    await until('a partition', () => first.partitions === 1)
    await first.consumer.commitOffsets([{ topic, partition: 0, offset }])
    await first.consumer.disconnect()
    const { consumer, messages } = await join(topic)
    await until('records', () => messages.length > 0)
    console.log(`the first since then is ${messages[0].value}; after the last one: ${after === '10' ? 'none' : after}`)
    await consumer.disconnect()
  },

  // Topics are created, described, changed and deleted.
  async topics(topic) {
    const setting = async name => {
      const { resources: [{ configEntries }] } = await admin.describeConfigs({
        resources: [{ type: ConfigResourceTypes.TOPIC, name: topic, configNames: [name] }]
      })
      return `${name}: ${configEntries[0].configValue}`
    }
    await admin.createTopics({ topics: [{ topic, numPartitions: 2, configEntries: [{ name: 'retention.ms', value: '3600000' }] }] })
    await admin.createPartitions({ topicPartitions: [{ topic, count: 3 }] })
    const { topics: [{ partitions }] } = await admin.fetchTopicMetadata({ topics: [topic] })
    console.log(`partitions: ${partitions.length}`)
    console.log(await setting('retention.ms'))
    await admin.alterConfigs({
      resources: [{ type: ConfigResourceTypes.TOPIC, name: topic, configEntries: [{ name: 'max.message.bytes', value: '2000000' }] }]
    })
    console.log(`${await setting('max.message.bytes')}, ${await setting('retention.ms')}`)
    await admin.deleteTopics({ topics: [topic] })
    console.log((await admin.listTopics()).includes(topic) ? 'still there' : 'deleted')
  },

  // A group is described.
  async described(topic) {
    await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })
    const member = await join(topic)
    await until('a partition', () => member.partitions === 1)
    const { groups: [{ state, protocolType, members }] } = await admin.describeGroups([topic])
    console.log(`${state}, ${protocolType}, ${members.length} member`)
    await member.consumer.disconnect()
  },

  // A group and the oldest records of a partition are deleted.
  async deletions(topic) {
    await produce(topic, numbers(10))
    const { consumer, messages } = await join(topic)
    await until('records', () => messages.length === 10)
    await consumer.disconnect()
    const isListed = async () => (await admin.listGroups()).groups.filter(({ groupId }) => groupId === topic).length
    const before = await isListed()
    await admin.deleteGroups([topic])
    console.log(`groups: ${before}, then ${await isListed()}`)
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '7' }] })
    const [{ low, high }] = await admin.fetchTopicOffsets(topic)
    console.log(`records: ${low} to ${high}`)
  }
}

await admin.connect()
await scenarios[scenario](...args)
await admin.disconnect()
