// Fixtures for a plant with pumps: its MQTT broker, its DeviceProfile, and the center's manifests for a wear model.
import { connectAsync } from 'mqtt'
import type { Manifest } from '#e2e/product/example.ts'
import { Mosquitto } from '../broker/mosquitto.ts'
import { WARD_TRAINING, toResource } from './manifests.ts'

/** Nothing that leaves the plant may contain these texts. */
export const PUMPS = ['kreiselpumpe-a7', 'kreiselpumpe-b9'] as const
export const HALL = 'werkhalle-nord'

export const PLANT_SELECTION = { includeSites: true, nodeSelector: {} }

export interface Plant extends AsyncDisposable {
  readonly address: string
  /** All that the broker has delivered on the actuator's topics, oldest first. */
  readonly commands: readonly { readonly pump: string; readonly payload: string }[]
  readonly publish: (pump: string, reading: object) => Promise<unknown>
}

export async function startPlant(): Promise<Plant> {
  const broker = await Mosquitto.start()
  const address = `mqtt://127.0.0.1:${broker.port}`
  const client = await connectAsync(address)
  const commands: { pump: string; payload: string }[] = []
  client.on('message', (topic, payload) =>
    commands.push({ pump: topic.split('/')[1] ?? '', payload: payload.toString() }),
  )
  await client.subscribeAsync(`${HALL}/+/command`, { qos: 1 })
  return {
    address,
    commands,
    publish: (pump, reading) =>
      client.publishAsync(`${HALL}/${pump}/state`, JSON.stringify(reading), { qos: 1 }),
    [Symbol.asyncDispose]: async () => {
      await client.endAsync(true)
      await broker.remove()
    },
  }
}

export const pumpSensor = (address: string): object => ({
  name: 'pumps',
  mqtt: { address, topic: `${HALL}/{device}/state` },
  timestamp: 'at',
  properties: [{ name: 'heat' }, { name: 'noise' }],
})

export function ownerProfile(address: string, spec: object = {}): Manifest {
  const actuator = {
    name: 'valves',
    mqtt: { address, topic: `${HALL}/{device}/command` },
    model: 'wear',
    dataset: 'live',
    switchOn: { atLeast: 1, payload: 'slow' },
    switchOff: { below: 1, payload: 'run' },
    repeatSeconds: 1,
    failSafe: { afterSeconds: 60, payload: 'stop' },
  }
  return toResource('DeviceProfile', 'pumps', {
    nodeSelector: {},
    sensors: [pumpSensor(address)],
    datasets: [{ name: 'live', sensor: 'pumps' }],
    actuators: [actuator],
    ...spec,
  })
}

export const centerProfile = (selection: object = PLANT_SELECTION): Manifest =>
  toResource('DeviceProfile', 'plants', {
    ...selection,
    sensors: [
      {
        name: 'any',
        mqtt: { address: 'mqtt://center.invalid', topic: 'of/the/center' },
        properties: [{ name: 'heat' }],
      },
    ],
    datasets: [
      { name: 'live', sensor: 'any' },
      {
        name: 'orders',
        hostPath: '/srv/of-the-center/orders.csv',
        time: { column: 'at' },
        groupBy: ['machine'],
        log: { completeUntil: 'FileTime' },
      },
    ],
  })

export const wearModel = (file: string, classes = ['ok', 'fails'], spec: object = {}): Manifest =>
  toResource('EdgeModel', 'wear', {
    source: { storageUri: `configmap://${file}/model.onnx` },
    inputs: [{ columns: [{ name: 'heat' }, { name: 'noise' }] }],
    outputs: [{ classes, later: { dataset: 'orders', withinSeconds: 2, label: 'fails', otherwise: 'ok' } }],
    serving: PLANT_SELECTION,
    ...spec,
  })

export const wearCampaign = (name: string, minUpdates: number, spec: object = {}): Manifest =>
  toResource('FederatedRound', name, {
    modelRef: { name: 'wear' },
    dataset: 'live',
    rounds: 2,
    participants: { profiles: ['plants'] },
    completion: { minUpdates, deadlineSeconds: 600 },
    training: WARD_TRAINING,
    ...spec,
  })
