// A node's local state advances exactly when the hub accepts an update, even if the pod is killed before the response
// arrives. The tests observe that state through evaluations and updates.
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { updatePath } from '#federation/wire/protocol.ts'

import { LOCAL_STATE_LOST } from '#federation/wire/reports/released-messages.ts'
import { ScriptedCampaign, rowsAsCsv } from '../testing/scripted-campaign.ts'
import { ENTRY } from '../testing/edge-process.ts'
import { runTraining } from './trainer.ts'

const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000c'
const log = pino({ level: process.env['EDGE_TEST_LOG'] ?? 'silent' })

let campaign: ScriptedCampaign
let folder: string
let stop: AbortController
let pods: Promise<unknown>[]

beforeEach(async () => {
  campaign = await ScriptedCampaign.start({ type: 'Plain' }, { type: 'LocalParameters', names: ['2.bias'] })
  folder = await mkdtemp(join(tmpdir(), 'acceptance-'))
  await writeFile(join(folder, 'rows.csv'), rowsAsCsv(40))
  stop = new AbortController()
  pods = []
})

afterEach(async () => {
  stop.abort(new Error('the test is over'))
  await Promise.allSettled(pods)
  campaign.hub.close()
  await rm(folder, { recursive: true })
})

function startPod(): void {
  const pod = runTraining({
    hub: campaign.hub.endpoint,
    campaign: CAMPAIGN,
    node: 'edge-a',
    dataset: JSON.stringify({ path: join(folder, 'rows.csv'), labelColumns: ['target', 'other'] }),
    dataFolder: folder,
    workFolder: join(folder, 'work'),
    threadEntry: ENTRY,
    shardEntry: ENTRY,
    softwareVersion: '1.2.3',
    log,
    random: () => 0,
    signal: stop.signal,
  })
  pods.push(pod)
  pod.catch(() => {})
}

async function killPods(): Promise<void> {
  stop.abort(new Error('the pod is killed'))
  await Promise.allSettled(pods)
  stop = new AbortController()
}

/** Resets the node, as if it had never taken part in a round. */
async function resetNode(): Promise<void> {
  await killPods()
  await rm(join(folder, 'work'), { recursive: true, force: true })
  campaign.hub.uploads.clear()
  campaign.messages.length = 0
}

const upload = (round: number) => campaign.hub.uploads.get(updatePath(CAMPAIGN, round, 'edge-a'))

async function waitForAccepted(round: number): Promise<Buffer> {
  await expect.poll(() => upload(round)?.accepted).toBe(true)
  return upload(round)!.received
}

/** Returns the node's evaluation of a model that combines the initial parameters with the node's local parameters. */
async function evaluate(): Promise<unknown> {
  campaign.messages.length = 0
  campaign.assignEvaluation()
  await expect.poll(() => campaign.received('evaluation')).toHaveLength(1)
  return campaign.received('evaluation')[0]
}

async function waitForResponse(status: number): Promise<void> {
  if (status === 422) await expect.poll(() => campaign.received('failure')).toHaveLength(1)
  const asked = () => campaign.hub.requests.some(({ method }) => method === 'PATCH')
  await expect.poll(asked).toBe(true)
}

describe('local parameters and update acceptance', () => {
  it('evaluates with the new local parameters even if the pod was killed before the acceptance arrived', async () => {
    startPod()
    const withGlobal = await evaluate()
    campaign.assignTraining()
    await waitForAccepted(1)
    const withLocal = await evaluate()
    expect(withLocal).not.toEqual(withGlobal)

    await resetNode()
    // The requests for the graphs and parameters succeed. The update arrives, but its response is cut off. All later
    // requests fail.
    campaign.hub.faults = [
      ...new Array<object>(4).fill({}),
      { cutBeforeAnswer: true },
      ...new Array<object>(1000).fill({ status: 503 }),
    ]
    campaign.assignTraining()
    startPod()
    await waitForAccepted(1)
    await killPods()
    campaign.hub.faults = []
    campaign.assign({ kind: { $case: 'idle', value: { reason: 'WaitingForRound' } } })
    startPod()
    expect(await evaluate()).toEqual(withLocal)
  })

  it.each([
    { name: 'late', status: 410, title: 'RoundClosed' },
    { name: 'refused', status: 422, title: 'UpdateRefused' },
  ])('leaves the local parameters unchanged if the update is $name', async ({ status, title }) => {
    startPod()
    const withGlobal = await evaluate()
    campaign.assignTraining({ round: 2 })
    const wanted = await waitForAccepted(2)

    await resetNode()
    campaign.hub.requests.length = 0
    campaign.hub.verdict = { status, title, detail: 'as the test wants' }
    campaign.assignTraining()
    startPod()
    await waitForResponse(status)
    campaign.hub.verdict = undefined
    expect(await evaluate()).toEqual(withGlobal)
    campaign.assignTraining({ round: 2 })
    expect((await waitForAccepted(2)).equals(wanted)).toBe(true)
  })
})

describe('lost local state', () => {
  const corruptState = async (): Promise<void> => {
    const state = join(folder, 'work/state')
    for (const name of await readdir(state))
      if (name !== 'state.json') await writeFile(join(state, name), 'x')
  }

  it.each([
    { name: 'a restart', damage: async () => Promise.resolve(), notes: [] },
    { name: 'the loss of the directory', damage: resetNode, notes: [LOCAL_STATE_LOST] },
    { name: 'a corrupt vector', damage: corruptState, notes: [LOCAL_STATE_LOST] },
  ])('is reported correctly in all rounds after $name', async ({ damage, notes }) => {
    await writeFile(join(folder, 'rows.csv'), `${rowsAsCsv(40)}\n`)
    campaign.assignTraining()
    startPod()
    await waitForAccepted(1)
    expect(await evaluate()).toMatchObject({ data: { notes: [] } })
    await killPods()
    await damage()
    for (const round of [2, 3]) {
      campaign.assignTraining({ round, hasContributed: true })
      startPod()
      await waitForAccepted(round)
      expect(await evaluate()).toMatchObject({ data: { notes } })
      await killPods()
    }
  })
})
