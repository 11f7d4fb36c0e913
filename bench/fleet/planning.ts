// Measures the operator's whole decision for one round, with every field of the planner in use and nothing cached.
import { type Row, row } from '#build/report/rows.ts'
import { decide } from '#operator/federated-round/decide.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import { T0 } from '#operator/testing/builders.ts'
import { aFleet, nameNodes, someFacts } from '#operator/testing/planning.ts'

const REPEATS = 9
const HOUR_MS = 3_600_000
const LINK = { technology: 'LTE', bandwidth: '1M', uploadBandwidth: '250k', bytesPerDay: '200M' }

/** Of the nodes, a fifth is new, a tenth too slow, a tenth low on charge, and a tenth has used its allowance. */
function buildFacts(node: string, index: number) {
  const kind = index % 10
  const seconds = kind === 2 ? [600, 600, 600] : [30 + (index % 97), 40 + (index % 89), 50 + (index % 83)]
  const round = 1 + (index % 49)
  const history = {
    seconds,
    loss: (index % 101) / 50,
    samples: 50 + (index % 997),
    askedRound: round,
    updateRound: round,
  }
  const usage = Array.from({ length: 24 }, (_, hour) => ({
    bytes: kind === 3 ? 9e6 : 1e6,
    expiresUnixMs: T0 + (hour + 1) * HOUR_MS,
  }))
  const power = { onMains: false, chargePercent: kind === 4 ? 10 : 80 }
  return someFacts(node, kind < 2 ? undefined : history, { usage, power })
}

function buildObservation(count: number): Observation {
  const nodes = nameNodes(count)
  const participants = {
    perRound: Math.ceil(count / 10),
    overProvision: 1.3,
    selection: { type: 'Utility' },
    minCharge: '40%',
    windows: [{ schedule: '0 8 * * *', durationSeconds: 28_800, timeZone: 'Asia/Seoul' }],
  }
  const fleet = aFleet({ nodes, facts: nodes.map(buildFacts), participants, done: 50 })
  return {
    ...fleet,
    profiles: fleet.profiles.map((profile) => ({ ...profile, spec: { ...profile.spec, link: LINK } })),
  }
}

function measureOnce(nodes: number): number {
  const observed = buildObservation(nodes)
  const before = process.cpuUsage()
  const { actions } = decide(observed)
  const { user, system } = process.cpuUsage(before)
  if (!actions.some((action) => action.kind === 'applyCampaign' && action.plan.round?.probing))
    throw new Error('expected a round with probes')
  return (user + system) / 1000
}

export function measurePlanning(nodes: number): Row {
  const times = Array.from({ length: REPEATS }, () => measureOnce(nodes))
  const [first = 0] = times
  return row({
    name: `operator CPU time to plan a round of ${nodes.toLocaleString('en-US')} nodes with Utility`,
    goal: 200,
    unit: 'ms',
    direction: 'atMost',
    value: times.toSorted((a, b) => a - b)[(REPEATS - 1) / 2] ?? null,
    note: `median of ${REPEATS}; the first, before the JIT compiler has warmed up, took ${first.toFixed(0)} ms`,
  })
}
