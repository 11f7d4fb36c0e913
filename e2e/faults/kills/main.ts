/*
 * `make faults T=e2e/faults/kills`: kills the hub 200 times (with and without zones) and an edge controller 100 times,
 * around a disk operation or at a random time; see kills.ts for the checks. Options: `--points N`, `--seed S`.
 * Pods and controllers use the production backoff, so recovery times are realistic.
 */
import { parseArgs } from 'node:util'
import { report, row, type Row } from '#build/report/rows.ts'
import { RECONNECT_BACKOFF } from '#util/backoff.ts'
import type { KillSettings } from './kill-settings.ts'
import { killAtPoints } from './kills.ts'
import type { KillPoint } from './kill-point.ts'

const { values } = parseArgs({
  strict: false,
  options: { points: { type: 'string', default: '200' }, seed: { type: 'string', default: 'kills' } },
})
const PARTICIPANTS = 8
const CONTROLLERS = 2

/** These campaigns run concurrently, because they mostly wait. More than three would contend for two CPUs. */
const LANES: readonly Pick<KillSettings, 'victim' | 'controllers'>[] = [
  { victim: 'hub', controllers: 0 },
  { victim: 'hub', controllers: CONTROLLERS },
  { victim: 'controller', controllers: CONTROLLERS },
]
const HUB_LANES = LANES.filter(({ victim }) => victim === 'hub').length

const pointsPerLane = Math.ceil(Number(values.points) / HUB_LANES)
const campaigns = LANES.map(async (lane, index) => {
  const seed = `${String(values.seed)} ${index}`
  const settings = {
    seed,
    participants: PARTICIPANTS,
    points: pointsPerLane,
    backoff: RECONNECT_BACKOFF,
    ...lane,
  }
  const points = await killAtPoints(settings, (point) => printPoint(`${seed}, ${lane.victim}`, point))
  return { ...lane, points }
})
const killed = await Promise.all(campaigns)
const hubPoints = killed.filter(({ victim }) => victim === 'hub').flatMap(({ points }) => points)
const controllerPoints = killed
  .filter(({ victim }) => victim === 'controller')
  .flatMap(({ points }) => points)

function printPoint(
  lane: string,
  { round, where, phase, accepted, resumedMs, endedMs, findings }: KillPoint,
): void {
  const times = `resumed after ${formatSeconds(resumedMs)} s, finished after ${formatSeconds(endedMs)} s`
  process.stdout.write(
    `${lane}, round ${round}: killed ${where} (${phase}, ${accepted} accepted): ${times}\n`,
  )
  for (const finding of findings) process.stdout.write(`  ${finding}\n`)
}

function formatSeconds(ms: number): string {
  return (ms / 1000).toFixed(1)
}

function formatPhases(points: readonly KillPoint[]): string {
  const groups = Object.entries(Object.groupBy(points, ({ phase }) => phase))
  return groups.map(([phase, own]) => `${own?.length ?? 0} ${phase}`).join(', ')
}

function resumeTimeRow(points: readonly KillPoint[], name: string): Row {
  const slowest = Math.max(...points.map(({ resumedMs }) => resumedMs))
  const slowestEnd = Math.max(...points.map(({ endedMs }) => endedMs))
  return row({
    name,
    value: slowest / 1000,
    goal: 10,
    unit: 's',
    direction: 'atMost',
    note: `round completed within ${formatSeconds(slowestEnd)} s`,
  })
}

const findings = [...hubPoints, ...controllerPoints].flatMap((point) => point.findings)
const retrained = findings.filter((finding) => finding.includes('train again')).length
const accepted = [...hubPoints, ...controllerPoints].reduce((sum, point) => sum + point.accepted, 0)

report({
  rows: [
    row({
      name: 'hub kills',
      value: hubPoints.length,
      goal: 200,
      unit: 'points',
      note: formatPhases(hubPoints),
    }),
    row({
      name: 'edge controller kills',
      value: controllerPoints.length,
      goal: 100,
      unit: 'points',
      note: formatPhases(controllerPoints),
    }),
    resumeTimeRow(hubPoints, 'longest time for a restarted hub to resume its round'),
    resumeTimeRow(controllerPoints, 'longest time for a restarted edge controller to resume its round'),
    row({
      name: 'accepted updates retrained',
      value: retrained,
      goal: 0,
      unit: 'updates',
      direction: 'atMost',
      note: `${accepted} had been accepted before a kill`,
    }),
    row({
      name: 'lost or double-counted updates, inexact sums',
      value: findings.length - retrained,
      goal: 0,
      unit: 'findings',
      direction: 'atMost',
    }),
  ],
})
