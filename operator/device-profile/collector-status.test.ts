import { expect, it } from 'vitest'
import { DeviceProfileStatus } from '#crds/device-profile/device-profile.ts'
import { SourcesState } from '#federation/wire/generated/tributary.ts'
import { aNode, aPod } from '#operator/testing/builders.ts'
import { buildCollectorStatus } from './collector-status.ts'
import { aCollection, aSensorProfile } from './testing/builders.ts'

const failSafe = { node: 'c', source: 'signals', reason: 'FailSafe', message: '2 devices' }
const unreachable = (node: string) => ({
  node,
  source: 'segments',
  reason: 'SourceUnreachable',
  message: 'no',
})
const reported = {
  collectors: 2,
  troubled: 2,
  failSafeDevices: 2,
  problems: [unreachable('b'), unreachable('c')],
  sources: SourcesState.fromPartial({
    sensors: [{ name: 'removed' }, { name: 'segments', collectors: 2, failing: 2, devices: 3, dropped: 7 }],
    actuators: [{ name: 'signals', collectors: 2, devices: 2, failSafeNodes: 1 }],
    dropped: 7,
    failSafe: [failSafe],
  }),
}
const nodes = [aNode('a'), aNode('b'), aNode('c'), aNode('d', { ready: 'Unknown' })]
const pods = [aPod('a', { reason: 'ImagePullBackOff', message: 'x'.repeat(600) })]

it('sums by sensor and actuator, and names each problem node once, fail-safe first', () => {
  const status = buildCollectorStatus(aSensorProfile(), nodes, aCollection(reported, { pods }))
  expect(DeviceProfileStatus.parse(status)).toMatchObject({
    collectors: 2,
    expectedCollectors: 3,
    failingCollectors: 2,
    droppedReadings: 7,
    failSafeDevices: 2,
    sensors: [{ name: 'segments', collectors: 2, failing: 2, devices: 3, droppedReadings: 7 }],
    actuators: [{ name: 'signals', collectors: 2, failing: 0, failSafeNodes: 1, failSafeDevices: 2 }],
    problemNodes: [
      failSafe,
      unreachable('b'),
      { node: 'a', reason: 'ImagePullBackOff' },
      { node: 'd', reason: 'NodeUnreachable' },
    ],
  })
})

it('keeps the reports while the hub is down, but not the problems of pods and nodes that have recovered', () => {
  const status = buildCollectorStatus(aSensorProfile(), nodes, aCollection(reported, { pods }))
  const down = aCollection({}, { hub: { kind: 'unreachable', message: 'refused' } })
  expect(buildCollectorStatus(aSensorProfile({}, { status }), nodes.slice(0, 3), down)).toEqual({
    ...status,
    problemNodes: [failSafe, unreachable('b')],
  })
})

it('omits what a hub of an older release does not report', () => {
  const status = buildCollectorStatus(aSensorProfile(), [aNode('a')], aCollection())
  expect(status).toEqual({ collectors: 1, expectedCollectors: 1, failingCollectors: 0, devices: 3 })
})

it('names at most 50 nodes', () => {
  const lost = Array.from({ length: 80 }, (_, index) => aNode(`node-${index}`, { ready: 'False' }))
  expect(buildCollectorStatus(aSensorProfile(), lost, aCollection()).problemNodes).toHaveLength(50)
})
