// Asks a broker by @platformatic/kafka, which speaks late versions of the protocol, and prints what came of it.
// usage: node platformatic.mjs HOST:PORT SCENARIO TOPIC [ARGUMENT...]
import { Admin, Consumer, Producer } from '@platformatic/kafka'

const [, , server, scenario, ...args] = process.argv
const patience = 20_000
const to = { clientId: 'platformatic', bootstrapBrokers: [server] }
const admin = new Admin(to)

const text = part => part == null ? '-' : part.length < 1000 ? part.toString() : `${part.length} bytes`
const numbers = (count, more = () => ({})) => Array.from({ length: count }, (_, i) => ({ value: Buffer.from(`${i}`), ...more(i) }))

async function until(what, isSo) {
  const end = Date.now() + patience
  while (!isSo()) {
    if (Date.now() > end) throw new Error(`${what} did not come within ${patience} ms`)
    await new Promise(resolve => setTimeout(resolve, 10))
  }
}

// The first offset at or after a time; the times -2 and -1 stand for the beginning and the end.
async function offsetAt(topic, timestamp) {
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp }] }]
  const [{ partitions: [{ offset }] }] = await admin.listOffsets({ topics })
  return offset
}

async function produce(topic, messages, options = {}) {
  const producer = new Producer({ ...to, autocreateTopics: true })
  await producer.send({ messages: messages.map(message => ({ topic, ...message })), acks: -1, ...options })
  await producer.close()
}

// A member of a group that reads all that it gets.
async function join(topic, options = {}, identity = {}) {
  const consumer = new Consumer({ ...to, ...identity, groupId: topic, sessionTimeout: 6000, heartbeatInterval: 200, maxWaitTime: 100 })
  const stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest', autocommit: false, ...options })
  const member = { consumer, messages: [] }
  stream.on('data', message => member.messages.push(message))
  return member
}

async function shares(what, members) {
  const had = () => members.map(({ consumer }) => consumer.assignments?.[0]?.partitions.length ?? 0).sort()
  await until(what, () => had().reduce((sum, n) => sum + n) === 4 && had().at(-1) - had()[0] <= 1)
  console.log(`${what}: ${had().join(' ')}`)
}

const scenarios = {
  // Records of all kinds come back as they were sent.
  async records(topic, ...codecs) {
    for (const compression of codecs) {
      console.log(compression)
      await produce(`${topic}-${compression}`, [
        { key: Buffer.from('key'), value: Buffer.from('value'), headers: new Map([[Buffer.from('trace'), Buffer.from('1')]]) },
        { value: Buffer.from('without key') },
        { key: Buffer.from('deleted'), value: null },
        { key: Buffer.from('large'), value: Buffer.alloc(900_000, 'x') }
      ], { compression })
      const { consumer, messages } = await join(`${topic}-${compression}`)
      await until('all records', () => messages.length === 4)
      for (const { offset, key, value, headers } of messages) {
        const said = Array.from(headers, ([name, value]) => `${name}=${text(value)}`)
        console.log(`${offset}: ${text(key)}, ${text(value)} ${said.join(' ')}`.trimEnd())
      }
      await consumer.close(true)
    }
  },

  // An idempotent producer's records come once, and in their order.
  async order(topic) {
    const producer = new Producer({ ...to, autocreateTopics: true, idempotent: true })
    for (let i = 0; i < 50; i++) {
      await producer.send({ messages: Array.from({ length: 100 }, (_, j) => ({ topic, value: Buffer.from(`${100 * i + j}`) })), acks: -1 })
    }
    await producer.close()
    const { consumer, messages } = await join(topic)
    await until('all records', () => messages.length >= 5000)
    console.log(messages.every(({ value }, i) => value.toString() === `${i}`) ? 'each once and in order' : 'other than sent')
    await consumer.close(true)
  },

  // Members of a group share its partitions, whoever joins and leaves.
  async group(topic) {
    await admin.createTopics({ topics: [topic], partitions: 4, replicas: 1 })
    const members = []
    for (const what of ['one member', 'a second', 'a third']) {
      members.push(await join(topic))
      await shares(what, members)
    }
    await members.shift().consumer.close(true)
    await shares('the first has left', members)
    await Promise.all(members.map(({ consumer }) => consumer.close(true)))
  },

  // A static member that starts again within its session keeps its partitions.
  async static(topic) {
    await admin.createTopics({ topics: [topic], partitions: 4, replicas: 1 })
    const member = name => join(topic, {}, { groupInstanceId: name, leaveGroupTimeout: 0 })
    const [first, second] = [await member('one'), await member('two')]
    await shares('two members', [first, second])
    const had = ({ consumer }) => consumer.assignments[0].partitions.join()
    const [before, generation] = [had(first), second.consumer.generationId]
    await first.consumer.close(true)
    const again = await member('one')
    await shares('one started again', [again, second])
    console.log(had(again) === before && second.consumer.generationId === generation ? 'the same partitions' : 'other partitions')
    await Promise.all([again, second].map(({ consumer }) => consumer.close(true)))
  },

  // A group goes on where it has committed.
  async offsets(topic) {
    await produce(topic, numbers(10))
    const first = await join(topic)
    await until('records', () => first.messages.length >= 5)
    await first.consumer.commit({ offsets: [{ topic, partition: 0, offset: 5n, leaderEpoch: 0 }] })
    await first.consumer.close(true)
    const second = await join(topic)
    await until('records', () => second.messages.length > 0)
    console.log(`after 4 comes ${second.messages[0].value}`)
    await second.consumer.close(true)
    const [{ topics: [{ partitions: [{ committedOffset }] }] }] = await admin.listConsumerGroupOffsets({ groups: [topic] })
    console.log(`committed ${committedOffset} of ${await offsetAt(topic, -2n)} to ${await offsetAt(topic, -1n)}`)
  },

  // Reading can begin at a time.
  async by_time(topic) {
    const firstMs = Date.now() - 3_600_000 // Within the retention time, or the broker would delete the records.
    await produce(topic, numbers(10, i => ({ timestamp: BigInt(firstMs + 1000 * i) })))
    const offset = await offsetAt(topic, BigInt(firstMs + 3500))
    const after = await offsetAt(topic, BigInt(firstMs + 60_000))
    const { consumer, messages } = await join(topic, { mode: 'manual', offsets: [{ topic, partition: 0, offset }] })
    await until('records', () => messages.length > 0)
    console.log(`the first since then is ${messages[0].value}; after the last one: ${after === -1n ? 'none' : after}`)
    await consumer.close(true)
  },

  // Topics are created, described, changed and deleted.
  async topics(topic) {
    const resource = { resourceType: 2, resourceName: topic }
    const setting = async name => {
      const [{ configs: [{ value }] }] = await admin.describeConfigs({ resources: [{ ...resource, configurationKeys: [name] }] })
      return `${name}: ${value}`
    }
    await admin.createTopics({ topics: [topic], partitions: 2, replicas: 1, configs: [{ name: 'retention.ms', value: '3600000' }] })
    await admin.createPartitions({ topics: [{ name: topic, count: 3, assignments: null }] })
    console.log(`partitions: ${(await admin.metadata({ topics: [topic] })).topics.get(topic).partitionsCount}`)
    console.log(await setting('retention.ms'))
    await admin.alterConfigs({ resources: [{ ...resource, configs: [{ name: 'max.message.bytes', value: '2000000' }] }] })
    console.log(`${await setting('max.message.bytes')}, ${await setting('retention.ms')}`)
    await admin.deleteTopics({ topics: [topic] })
    console.log((await admin.listTopics()).includes(topic) ? 'still there' : 'deleted')
  },

  // A group is described.
  async described(topic) {
    await admin.createTopics({ topics: [topic], partitions: 1, replicas: 1 })
    const { consumer } = await join(topic)
    const { state, protocolType, members } = (await admin.describeGroups({ groups: [topic] })).get(topic)
    console.log(`${state}, ${protocolType}, ${members.size} member`)
    await consumer.close(true)
  },

  // A group and the oldest records of a partition are deleted.
  async deletions(topic) {
    await produce(topic, numbers(10))
    const { consumer, messages } = await join(topic)
    await until('records', () => messages.length === 10)
    await consumer.close(true)
    const isListed = async () => (await admin.listGroups()).has(topic) ? 1 : 0
    const before = await isListed()
    await admin.deleteGroups({ groups: [topic] })
    console.log(`groups: ${before}, then ${await isListed()}`)
    await admin.deleteRecords({ topics: [{ name: topic, partitions: [{ partition: 0, offset: 7n }] }] })
    console.log(`records: ${await offsetAt(topic, -2n)} to ${await offsetAt(topic, -1n)}`)
  }
}

await scenarios[scenario](...args)
await admin.close()
