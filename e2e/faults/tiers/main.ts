/* `make faults T=e2e/faults/tiers`: compares the model and hub traffic of campaigns with and without zones. */
import { row, type Row } from '#build/report/rows.ts'
import type { Topology } from '#e2e/cluster/topology.ts'
import { step } from '#build/common/progress.ts'
import { runOnCluster } from '../on-cluster.ts'
import { relativeDistance } from './distance.ts'
import { measureCampaign, type Measurement } from './measure.ts'

const ZONES = ['north', 'east', 'south', 'west']
const NODES_PER_ZONE = 2
const NODES = ZONES.length * NODES_PER_ZONE
const MAX_ROUNDS = 3

const TOPOLOGY: Topology = {
  nodes: [
    { name: 'cloud-1', role: 'cloud' },
    ...ZONES.flatMap((zone) =>
      Array.from({ length: NODES_PER_ZONE }, (_, index) => {
        return { name: `${zone}-${String(index + 1)}`, role: 'edge', zone } as const
      }),
    ),
  ],
  nodeMonitorGraceSeconds: 40,
}
const HIERARCHIES = {
  flat: { type: 'Flat' },
  zones: { type: 'Zones', zones: { minUpdates: '100%', deadlineSeconds: 400 } },
}

interface Pair {
  flat: Measurement
  zones: Measurement
}

function toRows(oneRound: Pair, more: Pair): Row[] {
  const all = [oneRound.flat, oneRound.zones, more.flat, more.zones]
  const distance = ({ flat, zones }: Pair): number =>
    relativeDistance(flat.artifacts.parameters, zones.artifacts.parameters)
  // The artifacts of two campaigns can differ by a few bytes, so each campaign is measured against its own.
  const countCopies = ({ traffic, artifacts }: Measurement): number => traffic.sent / artifacts.bytes
  const { flat, zones } = more
  const { bytes, count } = zones.artifacts
  return [
    row({
      name: `fewest updates merged in a round, ${NODES} nodes`,
      value: Math.min(...all.map(({ updates }) => updates)),
      goal: NODES,
      unit: 'updates',
    }),
    row({
      name: 'difference between the zoned and flat models after one merge',
      value: distance(oneRound),
      goal: 1e-6,
      unit: 'of its largest value',
      direction: 'atMost',
      note: `${distance(more).toExponential(1)} after ${MAX_ROUNDS} rounds, as rounding differences accumulate`,
    }),
    row({
      name: 'downloads per artifact and zone',
      value: countCopies(zones) / ZONES.length,
      goal: 1,
      unit: 'times',
      direction: 'atMost',
      note: `the hub sent ${zones.traffic.sent} bytes to ${ZONES.length} zones; its ${count} artifacts total ${bytes} bytes`,
    }),
    row({
      name: 'bytes sent by the hub, zoned against flat',
      value: countCopies(flat) / countCopies(zones),
      goal: NODES_PER_ZONE,
      note: `${flat.traffic.sent} bytes flat, ${zones.traffic.sent} zoned`,
    }),
    row({
      name: 'update bytes received by the hub, zoned against flat',
      value: flat.traffic.received / zones.traffic.received,
      goal: NODES_PER_ZONE,
      note: `${flat.traffic.received} bytes flat, ${zones.traffic.received} zoned`,
    }),
  ]
}

await runOnCluster({ name: 'tiers', topology: TOPOLOGY }, async (cluster, progress) => {
  const campaign = async (name: keyof typeof HIERARCHIES, rounds: number): Promise<Measurement> => {
    const namespace = `tiers-${name}-${String(rounds)}`
    const hierarchy = HIERARCHIES[name]
    return await step(progress, `${name}, ${String(rounds)} rounds`, async () => {
      return await measureCampaign(cluster, { namespace, rounds, hierarchy })
    })
  }
  const oneRound = { flat: await campaign('flat', 1), zones: await campaign('zones', 1) }
  const more = { flat: await campaign('flat', MAX_ROUNDS), zones: await campaign('zones', MAX_ROUNDS) }
  return { rows: toRows(oneRound, more) }
})
