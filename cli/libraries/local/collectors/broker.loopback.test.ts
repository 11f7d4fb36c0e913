import { connectAsync, type MqttClient } from 'mqtt'
import { expect, it, onTestFinished } from 'vitest'
import { startBroker } from './broker.ts'

it('disconnects a subscriber that has stopped reading, so that the others get all messages', async () => {
  const warnings: string[] = []
  const broker = await startBroker(0, (line) => warnings.push(line))
  onTestFinished(() => broker.close())
  const connect = async (clientId: string): Promise<MqttClient> => {
    const client = await connectAsync(broker.url, { clientId, reconnectPeriod: 0 })
    onTestFinished(() => void client.end(true))
    return client.on('error', () => undefined)
  }
  const [healthy, frozen, publisher] = await Promise.all([connect('a'), connect('frozen'), connect('b')])
  await Promise.all([healthy.subscribeAsync('t'), frozen.subscribeAsync('t')])
  frozen.stream.unpipe().pause()
  let received = 0
  healthy.on('message', () => (received += 1))
  // More than the kernel buffers for the frozen one.
  for (let count = 0; count < 500; count += 1)
    await publisher.publishAsync('t', Buffer.alloc(64_000), { qos: 1 })
  await expect.poll(() => received).toBe(500)
  expect(warnings).toEqual([expect.stringContaining('"frozen"')])
}, 30_000)

it('ends a session of MQTT 5 with its connection, so that nothing is queued for it', async () => {
  const broker = await startBroker(0, () => undefined)
  onTestFinished(() => broker.close())
  const observer = await connectAsync(broker.url, { reconnectPeriod: 0 })
  onTestFinished(() => void observer.end(true))
  const topics: string[] = []
  await observer.on('message', (topic) => topics.push(topic)).subscribeAsync('gone')
  // A delayed will is published early only if its session ends.
  const viewer = await connectAsync(broker.url, {
    protocolVersion: 5,
    reconnectPeriod: 0,
    properties: { sessionExpiryInterval: 3600 },
    will: { topic: 'gone', payload: 'viewer', properties: { willDelayInterval: 3600 } },
  })
  viewer.stream.destroy()
  await expect.poll(() => topics).toEqual(['gone'])
}, 30_000)
