import { describe, expect, it } from 'vitest'
import { withFiles } from '#crds/device-profile/readings.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { getDatabasePath } from '#edge-agent/collector/collector.ts'
import { parseCollectorConfig } from '#edge-agent/collector/configuration.ts'
import { aNode } from '#operator/testing/builders.ts'
import { evaluateCollecting } from './collecting-condition.ts'
import { buildNodeConfig } from './agent-access.ts'
import { buildDaemonSet } from './daemon-set.ts'
import { aCollection, aModelSpec, aSensorProfile, settings } from './testing/builders.ts'

const camera = { address: 'http://10.0.0.7/snapshot.jpg', secretRef: { name: 'login' } }
const mqtt = { address: 'mqtt://10.0.0.5', topic: 'frigate/{device}/{label}/snapshot' }
const withInputs = (...inputs: object[]) => EdgeModelSpec.parse(minimalModel({ inputs }).spec)
const IMAGE_MODEL = withInputs({ image: {} })

const withSensor = (fields: object) => aSensorProfile({ sensors: [{ name: 'segments', ...fields }] })

function configure(profile: ReturnType<typeof withSensor>, model = IMAGE_MODEL) {
  return parseCollectorConfig(buildNodeConfig(profile, new Map([['traffic', model]])))
}

describe('a DeviceProfile with a camera', () => {
  it.each([
    [{ camera }, { perSecond: 1, frozenAfterSeconds: 30 }],
    [
      { camera, frames: { perSecond: 0.5, frozenAfterSeconds: 0 } },
      { perSecond: 0.5, frozenAfterSeconds: 0 },
    ],
    [{ mqtt, format: 'JPEG' }, { frozenAfterSeconds: 30 }],
  ])('configures the collector for %j, and training reads its file', (fields, frames) => {
    const profile = withSensor(fields)
    const { sensors, actuators } = configure(profile)
    expect(sensors.map((sensor) => sensor.frames)).toEqual([frames])
    expect(actuators[0]?.input).toEqual({ columns: [], rows: 1 })
    const dir = `/readings/${profile.namespace}_${profile.name}`
    expect(withFiles(profile, '/readings').datasets.filter((dataset) => dataset.frames)).toMatchObject(
      sensors.map((sensor) => ({ hostPath: getDatabasePath(sensor, dir), reread: 'EachRound' })),
    )
  })

  it("mounts the camera's Secret", () => {
    const profile = withSensor({ camera })
    expect(configure(profile).sensors[0]?.camera?.secret).toBe('login')
    expect(JSON.stringify(buildDaemonSet(profile, '', settings))).toContain('"mountPath":"/secrets/login"')
  })

  it.each([
    ['takes columns, but sensor segments delivers images', withSensor({ camera }), aModelSpec('speed')],
    ['takes images, but sensor segments delivers columns', aSensorProfile(), IMAGE_MODEL],
    [
      'takes images and columns, but sensor segments delivers images: use a model that takes only images, or let an application call the agent',
      withSensor({ camera }),
      withInputs({ name: 'x', image: {} }, { name: 'y', columns: [{ name: 'speed' }] }),
    ],
    [
      'takes lists, but sensor segments delivers columns: use a model that takes only columns, or let an application call the agent',
      aSensorProfile(),
      withInputs({ columns: [{ name: 'speed', padding: { size: 4 } }] }),
    ],
  ])('makes no predictions if the model %s', (text, profile, model) => {
    const collection = aCollection({}, { models: new Map([['traffic', model]]) })
    const { reason, message } = evaluateCollecting(profile, [aNode('a')], collection)
    expect([reason, message]).toEqual(['ModelMismatch', `actuator signals: EdgeModel traffic ${text}`])
    expect(configure(profile, model).actuators[0]?.input).toBeUndefined()
  })
})

describe('an actuator whose model has several table inputs', () => {
  const history = {
    name: 'x',
    columns: [{ name: 'speed' }],
    window: { rows: 3, order: 'RowsFirst', maximumGapSeconds: 9 },
  }

  it('collects each column once, for the longest window', () => {
    const model = withInputs({ name: 'y', columns: [{ name: 'queue' }, { name: 'speed' }] }, history)
    const [actuator] = configure(aSensorProfile(), model).actuators
    expect(actuator?.input).toEqual({ columns: ['queue', 'speed'], rows: 3, maximumGapSeconds: 9 })
  })

  it('reports a column of any input that the sensor lacks', () => {
    const model = withInputs(history, { name: 'y', columns: [{ name: 'rain' }] })
    const collection = aCollection({}, { models: new Map([['traffic', model]]) })
    expect(evaluateCollecting(aSensorProfile(), [aNode('a')], collection).message).toContain('needs rain')
  })
})
