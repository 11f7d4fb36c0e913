// Stands in for the traffic signals. Each takes the plan that it is sent and confirms a change on its `state` topic.
// The traffic is a recording, so it does not react.
import type { MqttClient } from 'mqtt'
import map from '../app/map.json' with { type: 'json' }

const PLANS = ['normal', 'relief']

export async function runSignals(client: MqttClient): Promise<void> {
  const signals = map.segments.filter(({ hasSignal }) => hasSignal).map(({ name }) => name)
  const stateTopics = new Map(
    signals.map((name) => [`city/signals/${name}/plan`, `city/signals/${name}/state`]),
  )
  const plans = new Map<string, string>()
  client.on('message', (topic, payload) => {
    const stateTopic = stateTopics.get(topic)
    const plan = payload.toString()
    // Actuators repeat their commands.
    if (stateTopic === undefined || !PLANS.includes(plan) || plans.get(topic) === plan) return
    plans.set(topic, plan)
    client.publish(stateTopic, plan, { qos: 1, retain: true })
  })
  await client.subscribeAsync('city/signals/+/plan', { qos: 1 })
}
