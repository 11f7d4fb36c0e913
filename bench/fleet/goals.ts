// Measures all goals for a fleet of 10,000 nodes. There is no comparison with another system: the goals are resource
// budgets for one hub and one operator.
import { setTimeout as sleep } from 'node:timers/promises'
import { waitFor } from '#e2e/cluster/wait.ts'
import type { Row } from '../rows.ts'
import { Agents } from './agents.ts'
import { costOfEnd, runCampaign } from './campaign.ts'
import type { RoundCost } from './campaign.ts'
import { inWords, metricOf, peakMegabytes } from './figures.ts'
import type { Cost } from './figures.ts'
import { startLaboratory } from './laboratory.ts'
import type { Laboratory } from './laboratory.ts'
import { chartLimit } from './memory-limits.ts'
import { profileObject } from './objects.ts'
import { Steps } from './steps.ts'
import type { Found, Goal } from './steps.ts'

const NODES = 10_000
const ASKED = 1_000
const ROUNDS = 4
const REST_SECONDS = 60
const CAMPAIGN = 'thousand'

const ROUND: readonly Goal[] = [
  { name: 'hub, processor time of a round that asks 1,000 of 10,000 nodes', goal: 5, unit: 's' },
  { name: 'operator, processor time of that round', goal: 1, unit: 's' },
  { name: 'from the last update to the next round', goal: 4, unit: 's' },
  { name: 'calls between operator and hub that failed in these rounds', goal: 0, unit: 'calls' },
  { name: 'processor time of that round, by that of 1,000 of 1,000 nodes', goal: 1.5, unit: 'x' },
]
const fewOf = (nodes: string): Goal[] => [
  {
    name: `hub, processor time of a round that draws 100 of ${nodes} nodes and makes their pods`,
    goal: 5,
    unit: 's',
  },
  { name: `operator, processor time of that round of ${nodes} nodes`, goal: 5, unit: 's' },
]
const REST: Goal = { name: 'hub, 10,000 agents at rest, share of a processor', goal: 15, unit: '%' }
const VERSION: Goal = {
  name: 'hub, processor time of one new version to 10,000 agents, in steps with gates',
  goal: 60,
  unit: 's',
}
const RETURN: readonly Goal[] = [
  { name: 'until 10,000 agents are back after the hub was killed', goal: 180, unit: 's' },
  { name: 'hub, processor time of their return', goal: 90, unit: 's' },
]
const PODS: Goal = { name: 'hub killed with 10,000 agents and 2,000 training pods', goal: 0, unit: 'times' }
const FAILURE: Goal = {
  ...{ name: 'largest message between operator and hub when all 10,000 agents fail', goal: 512, unit: 'KiB' },
}
const LITTLE: Goal = { name: 'hub killed with a quarter of its memory', goal: 0, unit: 'times' }

export async function measureGoals(): Promise<Row[]> {
  const small = await withFleet(ASKED, async (lab) => {
    const rounds = await steadyRounds(lab)
    const steps = new Steps(lab.install)
    await steps.take(fewOf('1,000'), () => drawnRounds(lab))
    return { rounds, rows: steps.rows }
  })
  return withFleet(NODES, async (lab) => {
    const steps = new Steps(lab.install)
    const agents = new Agents(lab, NODES)
    await steps.take(ROUND, async () => roundFigures(await steadyRounds(lab), small.rounds))
    await steps.take(fewOf('10,000'), () => drawnRounds(lab))
    let restShare = 0
    await steps.take([REST], async () => {
      await costOfEnd(lab)
      await agents.begin()
      const cost = await agents.rest(REST_SECONDS)
      const memory = `${agents.kilobytesEach().toFixed(0)} kB of the hub's memory each`
      restShare = cost.cpu.hub / cost.seconds
      return [{ value: 100 * restShare, note: `${memory}; ${briefly(cost)}` }]
    })
    await steps.take([VERSION], async () => {
      const cost = await agents.publish(CAMPAIGN, ROUNDS)
      const anyway = (restShare * cost.seconds).toFixed(0)
      return [
        { value: cost.cpu.hub, note: `${briefly(cost)}, of which the agents would take ${anyway} s at rest` },
      ]
    })
    await steps.take(RETURN, async () => {
      const cost = await agents.comeBack()
      const note = briefly(cost)
      return [cost.seconds, cost.cpu.hub].map((value) => ({ value, note }))
    })
    await steps.take([PODS], () => manyPods(lab))
    await steps.take([FAILURE], async () => {
      const cost = await agents.fail(512)
      return [{ value: cost.largestMessage.bytes / 1024, note: briefly(cost) }]
    })
    await steps.take([LITTLE], () => littleMemory(lab))
    return [...small.rows, ...steps.rows]
  })
}

async function withFleet<T>(nodes: number, work: (lab: Laboratory) => Promise<T>): Promise<T> {
  const lab = await startLaboratory({ nodes, selected: ASKED, crowds: 3 })
  try {
    return await work(lab)
  } finally {
    await lab.stop()
  }
}

/** Omits the first round, which includes pod creation. */
async function steadyRounds(lab: Laboratory): Promise<RoundCost[]> {
  const campaign = { name: CAMPAIGN, profile: 'selected', asked: ASKED, rounds: ROUNDS } as const
  const rounds = await runCampaign(lab, campaign, ({ round, cost }) => {
    process.stdout.write(`round ${round}: ${inWords(cost)}\n`)
  })
  return rounds.slice(1)
}

/** All nodes are eligible, so most of the sampled nodes have no training pod yet. */
async function drawnRounds(lab: Laboratory): Promise<Found> {
  await costOfEnd(lab)
  await lab.apply([profileObject('everyone')])
  const rounds = await runCampaign(lab, { name: 'hundred', profile: 'everyone', asked: 100, rounds: ROUNDS })
  return (['hub', 'operator'] as const).map((part) => ({
    value: mean(rounds, part),
    note: `mean of ${ROUNDS} rounds`,
  }))
}

function mean(rounds: readonly RoundCost[], part: 'operator' | 'hub'): number {
  return rounds.reduce((sum, { cost }) => sum + cost.cpu[part], 0) / rounds.length
}

function roundFigures(rounds: readonly RoundCost[], small: readonly RoundCost[]): Found {
  const gaps = rounds.map(({ gapSeconds }) => gapSeconds ?? Infinity)
  const failures = rounds.flatMap(({ cost }) => Object.entries(cost.failures))
  const whole = (of: readonly RoundCost[]): number => mean(of, 'operator') + mean(of, 'hub')
  return [
    { value: mean(rounds, 'hub'), note: `mean of ${rounds.length} rounds` },
    { value: mean(rounds, 'operator'), note: '' },
    { value: Math.max(...gaps), note: `the longest of ${gaps.map((gap) => gap.toFixed(1)).join(', ')} s` },
    {
      value: failures.reduce((sum, [, count]) => sum + count, 0),
      note: failures.map(([what, count]) => `${what} × ${count}`).join(', '),
    },
    {
      value: whole(rounds) / whole(small),
      note: `${whole(rounds).toFixed(1)} s by ${whole(small).toFixed(1)} s`,
    },
  ]
}

/** Runs 2,000 training pods while all agents are connected. */
async function manyPods(lab: Laboratory): Promise<Found> {
  if (!lab.limits) throw new Error('no memory limit could be set')
  const saidBefore = lab.crowds.said.length
  const [round] = await runCampaign(lab, {
    name: 'two-thousand',
    profile: 'everyone',
    asked: 2_000,
    rounds: 1,
  })
  const peak = `at most ${peakMegabytes(lab.install.pidOf('hub')).toFixed(0)} MB`
  const troubles = lab.crowds.troubles(saidBefore).slice(0, 3)
  return [
    {
      value: 0,
      note: [peak, `${round?.accepted} updates in ${round?.cost.seconds.toFixed(0)} s`, ...troubles].join(
        '; ',
      ),
    },
  ]
}

async function littleMemory({ install, limits }: Laboratory): Promise<Found> {
  if (!limits) throw new Error('no memory limit could be set')
  await limits.set('hub', chartLimit('hub') / 4)
  await install.restart('hub')
  const { hub } = install.healthPorts
  await waitFor({ what: 'hub readiness with reduced memory', timeoutMs: 120_000 }, async () => {
    const answer = await fetch(`http://127.0.0.1:${String(hub)}/readyz`)
    return answer.ok ? true : undefined
  })
  await sleep(REST_SECONDS * 1000)
  const refused = await metricOf(hub, 'tributary_hub_connections_refused_total')
  if (refused === 0) throw new Error('the hub refused no connection')
  return [{ value: 0, note: `${refused} connections refused` }]
}

function briefly({ seconds, cpu }: Cost): string {
  return `${seconds.toFixed(0)} s by the clock, ${cpu.operator.toFixed(1)} s of the operator, ${cpu.hub.toFixed(1)} s of the hub`
}
