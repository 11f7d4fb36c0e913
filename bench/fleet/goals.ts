// Checks that one hub and one operator stay within their resource budgets when they manage 10,000 nodes.
import { setTimeout as sleep } from 'node:timers/promises'
import { waitFor } from '#e2e/cluster/wait.ts'
import type { Row } from '#build/report/rows.ts'
import { sumBy } from '#util/sum.ts'
import { Agents } from './agent-scenario.ts'
import { measureCleanup, runCampaign } from './campaign.ts'
import type { RoundCost } from './campaign.ts'
import { formatCost, fetchMetric, readPeakRssMb } from './cost.ts'
import type { Cost } from './cost.ts'
import { startTestbed } from './testbed.ts'
import type { Testbed } from './testbed.ts'
import { chartLimit } from './memory-limits.ts'
import { profileObject } from './objects.ts'
import { measurePlanning } from './planning.ts'
import { Steps } from './steps.ts'
import type { Measurements, Goal } from './steps.ts'

const NODES = 10_000
const PARTICIPANTS = 1_000
const ROUNDS = 4
const IDLE_SECONDS = 60
/** An idle agent repeats its report at this interval, so any shorter time could miss some. */
const REST_SECONDS = 120
const CAMPAIGN = 'thousand'

const ROUND: readonly Goal[] = [
  { name: 'hub CPU time per round, 1,000 of 10,000 nodes', goal: 5, unit: 's' },
  { name: 'operator CPU time per round, 1,000 of 10,000 nodes', goal: 1, unit: 's' },
  { name: 'time from the last update to the next round', goal: 4, unit: 's' },
  { name: 'failed operator-to-hub calls in these rounds', goal: 0, unit: 'calls' },
  { name: 'CPU time per round of 1,000 participants, 10,000 nodes relative to 1,000', goal: 1.5, unit: 'x' },
]
const sampledRoundGoals = (nodes: string): Goal[] => [
  {
    name: `hub CPU time per round, 100 of ${nodes} nodes, new pods`,
    goal: 5,
    unit: 's',
  },
  { name: `operator CPU time per round, 100 of ${nodes} nodes, new pods`, goal: 5, unit: 's' },
]
const IDLE: Goal = { name: 'hub CPU use, 10,000 idle agents', goal: 12, unit: '%' }
const VERSION: Goal = {
  name: 'hub CPU time for a gated rollout to 10,000 agents',
  goal: 60,
  unit: 's',
}
const RECONNECT: readonly Goal[] = [
  { name: 'time for 10,000 agents to reconnect after a hub crash', goal: 180, unit: 's' },
  { name: 'hub CPU time for these reconnections', goal: 90, unit: 's' },
]
const PODS: Goal = { name: 'hub crashes with 10,000 agents and 2,000 training pods', goal: 0, unit: 'times' }
const FAILURE: Goal = {
  name: 'largest message between operator and hub when all 10,000 agents fail',
  goal: 512,
  unit: 'KiB',
}
const LOW_MEMORY: Goal = { name: 'hub crashes with a quarter of its memory limit', goal: 0, unit: 'times' }

export async function measureGoals(): Promise<Row[]> {
  const planning = measurePlanning(NODES)
  const small = await withFleet(PARTICIPANTS, async (lab) => {
    const rounds = await runSteadyRounds(lab)
    const steps = new Steps(lab.install)
    await steps.run(sampledRoundGoals('1,000'), () => measureSampledRounds(lab))
    return { rounds, rows: steps.rows }
  })
  return withFleet(NODES, async (lab) => {
    const steps = new Steps(lab.install)
    const agents = new Agents(lab, NODES)
    await steps.run(ROUND, async () => roundFigures(await runSteadyRounds(lab), small.rounds))
    await steps.run(sampledRoundGoals('10,000'), () => measureSampledRounds(lab))
    let idleShare = 0
    await steps.run([IDLE], async () => {
      await measureCleanup(lab)
      const idle = await measureRest(agents)
      idleShare = idle.value / 100
      return [idle]
    })
    await steps.run([VERSION], async () => {
      const cost = await agents.publish(CAMPAIGN, ROUNDS)
      const idleSeconds = (idleShare * cost.seconds).toFixed(0)
      return [
        {
          value: cost.cpu.hub,
          note: `${formatBriefCost(cost)}, including ${idleSeconds} s of idle load`,
        },
      ]
    })
    await steps.run(RECONNECT, async () => {
      const cost = await agents.restartHub()
      const note = formatBriefCost(cost)
      return [cost.seconds, cost.cpu.hub].map((value) => ({ value, note }))
    })
    await steps.run([PODS], () => measureManyPods(lab))
    await steps.run([FAILURE], async () => {
      const cost = await agents.fail(512)
      return [{ value: cost.largestMessage.bytes / 1024, note: formatBriefCost(cost) }]
    })
    await steps.run([LOW_MEMORY], () => measureLowMemory(lab))
    return [planning, ...small.rows, ...steps.rows]
  })
}

export async function measureIdleGoal(): Promise<Row[]> {
  return withFleet(NODES, async (lab) => {
    const steps = new Steps(lab.install)
    await steps.run([IDLE], async () => [await measureRest(new Agents(lab, NODES))])
    return steps.rows
  })
}

async function measureRest(agents: Agents): Promise<Measurements[number]> {
  await agents.start()
  // The connections of the agents' first downloads close during this time.
  await sleep(IDLE_SECONDS * 1000)
  const cost = await agents.idle(REST_SECONDS)
  const memory = `${agents.kilobytesPerAgent().toFixed(0)} kB of hub memory each`
  const events = `${cost.reviews} token reviews and ${cost.reconnections} reconnections`
  return {
    value: (100 * cost.cpu.hub) / cost.seconds,
    note: `${memory}; ${events}; ${formatBriefCost(cost)}`,
  }
}

async function withFleet<T>(nodes: number, work: (lab: Testbed) => Promise<T>): Promise<T> {
  const lab = await startTestbed({ nodes, selected: PARTICIPANTS, crowds: 3 })
  try {
    return await work(lab)
  } finally {
    await lab.stop()
  }
}

/** Omits the first round, which includes pod creation. */
async function runSteadyRounds(lab: Testbed): Promise<RoundCost[]> {
  const campaign = { name: CAMPAIGN, profile: 'selected', asked: PARTICIPANTS, rounds: ROUNDS } as const
  const rounds = await runCampaign(lab, campaign, ({ round, cost }) => {
    process.stdout.write(`round ${round}: ${formatCost(cost)}\n`)
  })
  return rounds.slice(1)
}

/** All nodes are eligible, so most of the sampled nodes have no training pod yet. */
async function measureSampledRounds(lab: Testbed): Promise<Measurements> {
  await measureCleanup(lab)
  await lab.apply([profileObject('everyone')])
  const rounds = await runCampaign(lab, { name: 'hundred', profile: 'everyone', asked: 100, rounds: ROUNDS })
  return (['hub', 'operator'] as const).map((part) => ({
    value: mean(rounds, part),
    note: `mean of ${ROUNDS} rounds`,
  }))
}

function mean(rounds: readonly RoundCost[], part: 'operator' | 'hub'): number {
  return sumBy(rounds, ({ cost }) => cost.cpu[part]) / rounds.length
}

function roundFigures(rounds: readonly RoundCost[], small: readonly RoundCost[]): Measurements {
  const gaps = rounds.map(({ gapSeconds }) => gapSeconds ?? Infinity)
  const failures = rounds.flatMap(({ cost }) => Object.entries(cost.failures))
  const totalCpu = (of: readonly RoundCost[]): number => mean(of, 'operator') + mean(of, 'hub')
  return [
    { value: mean(rounds, 'hub'), note: `mean of ${rounds.length} rounds` },
    { value: mean(rounds, 'operator'), note: '' },
    { value: Math.max(...gaps), note: `the longest of ${gaps.map((gap) => gap.toFixed(1)).join(', ')} s` },
    {
      value: sumBy(failures, ([, count]) => count),
      note: failures.map(([what, count]) => `${what} × ${count}`).join(', '),
    },
    {
      value: totalCpu(rounds) / totalCpu(small),
      note: `${totalCpu(rounds).toFixed(1)} s against ${totalCpu(small).toFixed(1)} s`,
    },
  ]
}

/** Runs 2,000 training pods while all agents are connected. */
async function measureManyPods(lab: Testbed): Promise<Measurements> {
  if (!lab.limits) throw new Error('no memory limit could be set')
  const firstEvent = lab.crowds.events.length
  const [round] = await runCampaign(lab, {
    name: 'two-thousand',
    profile: 'everyone',
    asked: 2_000,
    rounds: 1,
  })
  const peak = `peak ${readPeakRssMb(lab.install.pidOf('hub')).toFixed(0)} MB`
  const errors = lab.crowds.summarizeErrors(firstEvent).slice(0, 3)
  return [
    {
      value: 0,
      note: [peak, `${round?.accepted} updates in ${round?.cost.seconds.toFixed(0)} s`, ...errors].join('; '),
    },
  ]
}

async function measureLowMemory({ install, limits }: Testbed): Promise<Measurements> {
  if (!limits) throw new Error('no memory limit could be set')
  await limits.set('hub', chartLimit('hub') / 4)
  await install.restart('hub')
  const { hub } = install.healthPorts
  await waitFor({ what: 'hub readiness with reduced memory', timeoutMs: 120_000 }, async () => {
    const response = await fetch(`http://127.0.0.1:${String(hub)}/readyz`)
    return response.ok ? true : undefined
  })
  await sleep(IDLE_SECONDS * 1000)
  const refused = await fetchMetric(hub, 'tributary_hub_connections_refused_total')
  if (refused === 0) throw new Error('the hub refused no connection')
  return [{ value: 0, note: `${refused} connections refused` }]
}

function formatBriefCost({ seconds, cpu }: Cost): string {
  return `${seconds.toFixed(0)} s elapsed, ${cpu.operator.toFixed(1)} s operator CPU, ${cpu.hub.toFixed(1)} s hub CPU`
}
