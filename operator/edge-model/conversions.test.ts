import { expect, it } from 'vitest'
import { digestConversions } from '#answers/reading.ts'
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { aNode } from '#operator/testing/builders.ts'
import type { EdgeModel } from '../runtime/types.ts'
import { planConversions } from './conversions.ts'

const MODEL = { namespace: 'city', spec: { inputs: [{ columns: [{ name: 'temp' }] }] } } as EdgeModel
const NODES = ['west', 'east'].map((plant) => aNode(plant, { labels: { plant } }))
const TENTHS = { name: 'temp', scale: 0.1 }

const toProfile = (plant: string, ...columns: object[]) =>
  ({
    nodeSelector: { matchLabels: { plant } },
    datasets: [{ name: 'pumps', columns }],
  }) as unknown as DeviceProfileSpec

it("lists the nodes whose profiles convert the model's columns", () => {
  const west = toProfile(
    'west',
    { ...TENTHS, offset: 0, validRange: { maximum: 9 } },
    { name: 'unused', scale: 2 },
  )
  const east = toProfile('east', { name: 'unused', scale: 2 })
  expect(planConversions(MODEL, [west, east], NODES)).toEqual({
    conversions: { digests: { west: digestConversions({ name: 'pumps', columns: [TENTHS] }) } },
  })
  expect(planConversions(MODEL, [east], NODES)).toEqual({})
  expect(JSON.stringify(planConversions(MODEL, [west], NODES))).not.toContain(
    digestConversions({ name: 'fans', columns: [TENTHS] }),
  )
})
