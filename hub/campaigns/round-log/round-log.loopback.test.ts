// Tests the round log of a real hub, through the call that the operator uses.
import { mkdir, readFile, rm, rmdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { LoggedRound } from '#crds/round-summary/stored.ts'
import { range } from '#crds/testing/records.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { RoundsPage, RoundsRequest } from '#federation/wire/generated/tributary.ts'
import { call, floats, patch } from '../../testing/clients.ts'
import { operatorToken, podToken } from '../../testing/fakes.ts'
import { Scenario } from '../../testing/scenario.ts'

let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start()
  await scenario.modelReady()
})
afterEach(async () => scenario.stop())

const inCampaign = (...names: string[]): string =>
  join(scenario.test.directory, 'campaigns', CAMPAIGN, ...names)

async function readRounds(
  afterRound = 0,
  { uid = CAMPAIGN, token = operatorToken } = {},
): Promise<LoggedRound[]> {
  const { control } = scenario.clients
  const page = await call<RoundsRequest, RoundsPage>(
    control.readRounds.bind(control),
    { uid, afterRound },
    token,
  )
  return page.rounds.map((json) => LoggedRound.parse(JSON.parse(json)))
}

async function planRound(round: number, attempt = 1): Promise<void> {
  const limits = { minimumUpdates: 1, deadlineSeconds: 60, rounds: 20, population: 1 }
  await scenario.applyCampaign({ round: { round, attempt, participants: ['a'], ...limits } })
}

/** In each round, one node downloads 16 bytes of parameters and uploads an update of 16 bytes. */
async function train(first: number, last: number, attempt = 1): Promise<void> {
  await planRound(first, attempt)
  const pod = scenario.participant('a')
  for (const round of range(first, last)) {
    await planRound(round, attempt)
    const { parameters } = await pod.waitFor('train', round)
    await scenario.blob(parameters?.digest ?? '', podToken('a'))
    const update = await scenario.buildUpdate(pod, 'a', floats(1, 2, 3, 4), 7)
    await patch(scenario.endpoint, update, { token: podToken('a') })
    await pod.waitFor('evaluate', round)
    await scenario.evaluate(pod, 5, { loss: 1 / round })
    await scenario.waitForPhase(Phase.DONE)
  }
}

it('keeps every round after its directory is gone, with counts, metrics, bytes and totals', async () => {
  await train(1, 13)
  await scenario.restart()
  await expect(readFile(inCampaign('rounds', '1', 'plan.json'))).rejects.toThrow('ENOENT')
  const rounds = await readRounds()
  expect(rounds.map(({ round }) => round)).toEqual(range(1, 13))
  expect(rounds[2]).toMatchObject({
    updates: 1,
    wanted: 1,
    samples: 7,
    evaluations: 1,
    metrics: { loss: 0.333333 },
    trainingLoss: 0.5,
    bytesUp: 16,
    bytesDown: 16,
    totalBytesUp: 48,
    totalBytesDown: 48,
  })
  const durations = rounds.map(
    ({ startedAt = '', completedAt }) => Date.parse(completedAt) - Date.parse(startedAt),
  )
  expect(rounds.at(-1)?.totalSeconds).toBeCloseTo(durations.reduce((sum, ms) => sum + ms) / 1000, 6)
  expect(rounds.filter(({ partialTotals }) => partialTotals)).toEqual([])
  expect(JSON.stringify(rounds)).not.toContain('"a"')
  expect(await readRounds(11)).toEqual(rounds.slice(11))
})

it('rewrites the same summary if a crash tore its line, and marks the totals after a restart', async () => {
  await train(1, 2)
  const before = await readRounds()
  await scenario.restart(async () => {
    const path = inCampaign('rounds.jsonl')
    await writeFile(path, (await readFile(path)).subarray(0, -30))
  })
  await train(3, 4)
  const after = await readRounds()
  expect(after.slice(0, 2)).toEqual(before)
  expect(after.slice(2)).toMatchObject([
    { round: 3, totalBytesUp: 48, partialTotals: true },
    { round: 4, totalBytesUp: 64, partialTotals: true },
  ])
  expect(after.map(({ bytesDown }) => bytesDown !== undefined)).toEqual([true, true, false, true])
})

it('starts with the retained rounds on a volume that has no log, as after an upgrade', async () => {
  await train(1, 12)
  await scenario.restart(() => rm(inCampaign('rounds.jsonl')))
  const rounds = await readRounds()
  expect(rounds.map(({ round }) => round)).toEqual(range(3, 12))
  expect(rounds[0]).toMatchObject({ totalBytesUp: 16, partialTotals: true })
})

it('keeps training and serves the rounds while the log cannot be written', async () => {
  await planRound(1)
  expect(await readRounds()).toEqual([])
  await mkdir(inCampaign('rounds.jsonl'))
  await train(1, 2)
  const unwritten = await readRounds()
  expect(unwritten.map(({ round }) => round)).toEqual([1, 2])
  await rmdir(inCampaign('rounds.jsonl'))
  expect(await readRounds()).toEqual(unwritten)
  expect((await readFile(inCampaign('rounds.jsonl'), 'utf8')).split('\n')).toHaveLength(4)
})

it('counts the attempts of a round, which starts with the first', async () => {
  await planRound(1)
  const { current } = await scenario.waitForPhase(Phase.COLLECTING)
  await train(1, 1, 2)
  expect(await readRounds()).toMatchObject([
    { attempts: 2, startedAt: new Date(current?.openedUnixMs ?? 0).toISOString() },
  ])
})

it('serves only the operator, and has no rounds of an unknown campaign', async () => {
  await expect(readRounds(0, { token: podToken('a') })).rejects.toThrow('PERMISSION_DENIED')
  expect(await readRounds(0, { uid: '../models' })).toEqual([])
})
