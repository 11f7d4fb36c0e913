/*
 * `make faults T=e2e/faults/ledger`: runs 100 seeded chaos runs against a hub, edge controllers and nodes, and prints
 * findings with their seed. Options: `--seeds N`, `--first N`, `--controllers N` (0 for a hub only).
 * Each node sends a vector with a 1 at its own index. In the hub's sum, that element must be 1 if any server
 * acknowledged the update, and 0 if nothing was sent or the hub permanently rejected it. Otherwise either is valid.
 */
import { parseArgs } from 'node:util'
import { report, row } from '#build/report/rows.ts'
import { getErrorMessage } from '#util/errors.ts'
import { ZERO_COUNTS, type ChaosCounts, type ChaosResult, type ChaosSettings } from './counts.ts'
import { runChaos } from './chaos-run.ts'

const PARTICIPANTS = 50
const ROUNDS = 2
const KILLS_PER_ROUND = 1
/** Used if the seed is even. Shortens the hub's 30 s timeout for nodes that cannot reach their controller. */
const HUB_CLOCK_SPEED = 20
/** A run mostly waits, so several can share the machine. */
const CONCURRENCY = 3

const { values } = parseArgs({
  strict: false,
  options: {
    seeds: { type: 'string', default: '100' },
    first: { type: 'string', default: '1' },
    controllers: { type: 'string', default: '5' },
  },
})
const controllers = Number(values.controllers)
const seeds = Array.from(
  { length: Number(values.seeds) },
  (_, index) => `seed ${Number(values.first) + index}`,
)

const startMs = Date.now()
const results = new Map<string, ChaosResult>()
await Promise.all(Array.from({ length: CONCURRENCY }, work))

async function work(): Promise<void> {
  for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) {
    const shared = { participants: PARTICIPANTS, rounds: ROUNDS, killsPerRound: KILLS_PER_ROUND }
    const hubClockSpeed = /[02468]$/.test(seed) ? HUB_CLOCK_SPEED : 1
    const result = await tryChaosRun({ seed, controllers, hubClockSpeed, ...shared })
    results.set(seed, result)
    const { acknowledged, hubKills, controllerKills, replacements, connections } = result.counts
    const kills = `${hubKills} + ${controllerKills} kills, ${replacements} replaced`
    process.stdout.write(
      `${seed}: ${acknowledged} acknowledged, ${kills}, ${connections} connections, ${result.findings.length} findings\n`,
    )
    for (const finding of result.findings) process.stdout.write(`  ${JSON.stringify(finding)}\n`)
  }
}

/** Turns an exception into a finding. */
async function tryChaosRun(settings: ChaosSettings): Promise<ChaosResult> {
  try {
    return await runChaos(settings)
  } catch (error) {
    const finding = `chaos run aborted: ${getErrorMessage(error)}`
    return { findings: [{ round: 0, finding }], counts: ZERO_COUNTS }
  }
}

const minutes = (Date.now() - startMs) / 60_000
const all = [...results.values()]
const found = all.flatMap(({ findings }) => findings.map(({ finding }) => finding))
const countFindings = (kind: string): number =>
  found.filter((finding) => typeof finding !== 'string' && finding.kind === kind).length
const lost = countFindings('lost')
const twice = countFindings('twice')
const total = (name: keyof ChaosCounts): number => all.reduce((sum, { counts }) => sum + counts[name], 0)

report({
  rows: [
    row({
      name: `updates sent, ${PARTICIPANTS} participants, ${controllers} edge controllers`,
      value: total('updates'),
      goal: 10_000,
      unit: 'updates',
      note: [
        `${results.size} seeds, ${total('rounds')} rounds, ${total('acknowledged')} acknowledged, ${total('refused')} rejected;`,
        `the hub was killed ${total('hubKills')} times, controllers ${total('controllerKills')} times, and ${total('replacements')} were replaced;`,
        `${total('throughControllers')} updates count within the sum of a controller;`,
        `${total('connections')} connections, of which ${total('resets')} were reset, ${total('mutes')} lost their responses,`,
        `${total('holds')} were delayed and ${total('delays')} slowed; ${total('unanswered')} sent without an acknowledgement,`,
        `of which ${total('unansweredCounted')} count; ${minutes.toFixed(1)} min`,
      ].join(' '),
    }),
    row({ name: 'seeds', value: results.size, goal: 100, unit: 'seeds' }),
    row({ name: 'acknowledged updates lost', value: lost, goal: 0, unit: 'updates', direction: 'atMost' }),
    row({ name: 'updates counted twice', value: twice, goal: 0, unit: 'updates', direction: 'atMost' }),
    row({
      name: 'inexact sums or invalid responses',
      value: found.length - lost - twice,
      goal: 0,
      unit: 'findings',
      direction: 'atMost',
      note: 'conflicting uploads rejected with both digests; commit record matches the sum; every run finished',
    }),
  ],
})
