// Runs a fleet of any size and prints the cost of each step, for finding bottlenecks.
import { mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { Agents } from './agent-scenario.ts'
import { measureCleanup, runCampaign } from './campaign.ts'
import type { RoundCost } from './campaign.ts'
import { formatCost, readPeakRssMb } from './cost.ts'
import type { Cost } from './cost.ts'
import { startTestbed } from './testbed.ts'
import type { Testbed } from './testbed.ts'
import { CpuProfiler } from './cpu-profiles.ts'

const CAMPAIGN = 'campaign'
const IDLE_SECONDS = 30
const MAX_ERRORS_SHOWN = 5

export interface Exploration {
  readonly nodes: number
  readonly selected: number
  readonly asked: number
  readonly rounds: number
  readonly agents: number
  readonly profilesIn: string | undefined
}

export async function explore(options: Exploration): Promise<void> {
  const { nodes, selected, asked, rounds, agents } = options
  const profilesIn = options.profilesIn === undefined ? undefined : resolve(options.profilesIn)
  if (profilesIn !== undefined) mkdirSync(profilesIn, { recursive: true })
  const lab = await startTestbed({ nodes, selected, crowds: agents > 0 ? 3 : 1, profilesIn })
  const reporter = new Reporter(lab, profilesIn)
  try {
    print(`${nodes} nodes, ${selected} selected, ${asked} asked${lab.limits ? '' : ', no memory limits'}`)
    await runCampaign(lab, { name: CAMPAIGN, profile: 'selected', asked, rounds }, (round) => {
      reporter.round(round)
      if (round.round === 1 && rounds > 1) reporter.profiles?.begin()
    })
    if (rounds > 1) await reporter.endProfiles('rounds')
    print(`campaign cleanup: ${formatCost(await measureCleanup(lab))}`)
    if (agents > 0) await runAgentScenario(new Agents(lab, agents), rounds, reporter)
    for (const part of ['operator', 'hub'] as const)
      print(`peak memory of the ${part}: ${readPeakRssMb(lab.install.pidOf(part)).toFixed(0)} MB`)
  } finally {
    await lab.stop()
  }
}

async function runAgentScenario(agents: Agents, round: number, reporter: Reporter): Promise<void> {
  await reporter.step('begin', () => agents.start())
  await reporter.step('rest', () => agents.idle(IDLE_SECONDS))
  print(`hub memory per agent: ${agents.kilobytesPerAgent().toFixed(0)} kB`)
  await reporter.step('update', () => agents.publish(CAMPAIGN, round))
  print(`agents reconnect after a hub restart: ${formatCost(await agents.restartHub())}`)
  reporter.printErrors()
  await reporter.step('fail', () => agents.fail(512))
}

class Reporter {
  readonly profiles: CpuProfiler | undefined
  readonly #lab: Testbed
  #reported = 0

  constructor(lab: Testbed, profilesIn: string | undefined) {
    this.#lab = lab
    this.profiles = profilesIn === undefined ? undefined : new CpuProfiler(lab.install, profilesIn)
  }

  round({ round, cost, gapSeconds, accepted }: RoundCost): void {
    const gap = gapSeconds === undefined ? '' : `${gapSeconds.toFixed(1)} s after the last update; `
    print(`round ${round}: ${gap}${accepted} updates; ${formatCost(cost)}`)
    this.printErrors()
  }

  async step(name: string, work: () => Promise<Cost>): Promise<void> {
    this.profiles?.begin()
    print(`agents ${name}: ${formatCost(await work())}`)
    this.printErrors()
    await this.endProfiles(`agents-${name}`)
  }

  async endProfiles(step: string): Promise<void> {
    if (this.profiles) print(await this.profiles.end(step))
  }

  /** Prints the participant and agent errors since the last call. */
  printErrors(): void {
    const { crowds } = this.#lab
    for (const error of crowds.summarizeErrors(this.#reported).slice(0, MAX_ERRORS_SHOWN)) print(`  ${error}`)
    this.#reported = crowds.events.length
  }
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
