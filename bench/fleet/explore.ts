// Runs a fleet of any size and prints the cost of each step, for finding bottlenecks.
import { mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { Agents } from './agents.ts'
import { costOfEnd, runCampaign } from './campaign.ts'
import type { RoundCost } from './campaign.ts'
import { inWords, peakMegabytes } from './figures.ts'
import type { Cost } from './figures.ts'
import { startLaboratory } from './laboratory.ts'
import type { Laboratory } from './laboratory.ts'
import { Profiles } from './profiles.ts'

const CAMPAIGN = 'campaign'
const REST_SECONDS = 30
/** Number of most frequent errors to print per step. */
const TROUBLES = 5

export interface Exploration {
  readonly nodes: number
  readonly selected: number
  readonly asked: number
  readonly rounds: number
  readonly agents: number
  readonly profilesIn: string | undefined
}

export async function explore(wanted: Exploration): Promise<void> {
  const { nodes, selected, asked, rounds, agents } = wanted
  const profilesIn = wanted.profilesIn === undefined ? undefined : resolve(wanted.profilesIn)
  if (profilesIn !== undefined) mkdirSync(profilesIn, { recursive: true })
  const lab = await startLaboratory({ nodes, selected, crowds: agents > 0 ? 3 : 1, profilesIn })
  const teller = new Teller(lab, profilesIn)
  try {
    say(`${nodes} nodes, ${selected} selected, ${asked} asked${lab.limits ? '' : ', no memory limits'}`)
    await runCampaign(lab, { name: CAMPAIGN, profile: 'selected', asked, rounds }, (round) => {
      teller.round(round)
      if (round.round === 1 && rounds > 1) teller.profiles?.begin()
    })
    if (rounds > 1) await teller.endProfiles('rounds')
    say(`campaign cleanup: ${inWords(await costOfEnd(lab))}`)
    if (agents > 0) await serve(new Agents(lab, agents), rounds, teller)
    for (const part of ['operator', 'hub'] as const)
      say(`peak memory of the ${part}: ${peakMegabytes(lab.install.pidOf(part)).toFixed(0)} MB`)
  } finally {
    await lab.stop()
  }
}

async function serve(agents: Agents, round: number, teller: Teller): Promise<void> {
  await teller.step('begin', () => agents.begin())
  await teller.step('rest', () => agents.rest(REST_SECONDS))
  say(`hub memory per agent: ${agents.kilobytesEach().toFixed(0)} kB`)
  await teller.step('update', () => agents.publish(CAMPAIGN, round))
  say(`agents reconnect after a hub restart: ${inWords(await agents.comeBack())}`)
  teller.troubles()
  await teller.step('fail', () => agents.fail(512))
}

class Teller {
  readonly profiles: Profiles | undefined
  readonly #lab: Laboratory
  #told = 0

  constructor(lab: Laboratory, profilesIn: string | undefined) {
    this.#lab = lab
    this.profiles = profilesIn === undefined ? undefined : new Profiles(lab.install, profilesIn)
  }

  round({ round, cost, gapSeconds, accepted }: RoundCost): void {
    const gap = gapSeconds === undefined ? '' : `${gapSeconds.toFixed(1)} s after the last update; `
    say(`round ${round}: ${gap}${accepted} updates; ${inWords(cost)}`)
    this.troubles()
  }

  /** Runs, profiles and prints one step of the agent scenario. */
  async step(what: string, work: () => Promise<Cost>): Promise<void> {
    this.profiles?.begin()
    say(`agents ${what}: ${inWords(await work())}`)
    this.troubles()
    await this.endProfiles(`agents-${what}`)
  }

  async endProfiles(step: string): Promise<void> {
    if (this.profiles) say(await this.profiles.end(step))
  }

  /** Prints the participant and agent errors since the last call. */
  troubles(): void {
    const { crowds } = this.#lab
    for (const trouble of crowds.troubles(this.#told).slice(0, TROUBLES)) say(`  ${trouble}`)
    this.#told = crowds.said.length
  }
}

function say(text: string): void {
  process.stdout.write(`${text}\n`)
}
