import { describe, expect, it } from 'vitest'
import { withFiles } from '#crds/device-profile/readings.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { getDatabasePath } from '#edge-agent/collector/collector.ts'
import { parseCollectorConfig } from '#edge-agent/collector/configuration.ts'
import { aNode } from '#operator/testing/builders.ts'
import { evaluateCollecting } from './collecting-condition.ts'
import { buildCollectorConfig } from './collector-config.ts'
import { buildDaemonSet } from './daemon-set.ts'
import { aCollection, aModelSpec, aSensorProfile, settings } from './testing/builders.ts'

const camera = { address: 'http://10.0.0.7/snapshot.jpg', secretRef: { name: 'login' } }
const mqtt = { address: 'mqtt://10.0.0.5', topic: 'frigate/{device}/{label}/snapshot' }
const IMAGE_MODEL = EdgeModelSpec.parse(minimalModel({ inputs: [{ image: {} }] }).spec)

const withSensor = (fields: object) => aSensorProfile({ sensors: [{ name: 'segments', ...fields }] })

function configure(profile: ReturnType<typeof withSensor>, model = IMAGE_MODEL) {
  return parseCollectorConfig(buildCollectorConfig(profile, new Map([['traffic', model]])))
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
  ])('makes no predictions if the model %s', (text, profile, model) => {
    const collection = aCollection({}, { models: new Map([['traffic', model]]) })
    const { reason, message } = evaluateCollecting(profile, [aNode('a')], collection)
    expect([reason, message]).toEqual(['ModelMismatch', `actuator signals: EdgeModel traffic ${text}`])
    expect(configure(profile, model).actuators[0]?.input).toBeUndefined()
  })
})
