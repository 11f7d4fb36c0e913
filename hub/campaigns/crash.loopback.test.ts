// Kills the hub and restarts it on the same volume. The kills happen at random times, at the first accepted update and
// during merges. Every acknowledged update must be merged exactly once. The merged parameters must be bit-identical to
// those of an undisturbed run. The test title includes the seed, so a failure can be reproduced.
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import {
  RoundState_Phase,
  type CampaignPlan,
  type CampaignState,
  type RoundPlan,
  type TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import { uploadUpdate } from '#federation/wire/transfer/upload.ts'
import { createClients, sha256, type Endpoint } from '../testing/clients.ts'
import { applyCampaign, applyModel, getCampaign } from '../testing/control.ts'
import { operatorToken, podToken, tinyModel } from '../testing/fakes.ts'
import { KillableHub } from '../testing/killable-hub.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { modelPlan, until } from '../testing/scenario.ts'

const NODES = ['a', 'b', 'c', 'd', 'e', 'f']
const PARAMETERS = 200_000
const ROUNDS = 4
const SEED = 20_261_123
/** Allows for 30 process starts on a busy machine. */
const TIMEOUT_MS = 5 * 60_000

let updates: string
beforeAll(async () => {
  updates = await mkdtemp(join(tmpdir(), 'tributary-updates-'))
})
afterAll(async () => rm(updates, { recursive: true, force: true }))

/** Returns a seeded generator of uniform numbers in [0, 1). */
function createRng(seed: number): () => number {
  let counter = 0
  return () => createHash('sha256').update(`${seed}/${counter++}`).digest().readUInt32LE() / 2 ** 32
}

/** Builds a node's update for a round. The first values are a one-hot encoding of the node. The rest are arbitrary. */
function updateBytes(node: string, round: number): Buffer {
  const values = new Float32Array(PARAMETERS)
  for (let i = 0; i < PARAMETERS; i++) values[i] = Math.sin(i * 0.37 + node.charCodeAt(0) + round)
  NODES.forEach((other, index) => (values[index] = other === node ? 1 : 0))
  return Buffer.from(values.buffer)
}

const getSamples = (node: string): number => 10 + node.charCodeAt(0) - 'a'.charCodeAt(0)

async function withControl<T>(
  endpoint: Endpoint,
  work: (clients: ReturnType<typeof createClients>) => Promise<T>,
): Promise<T> {
  const clients = createClients(endpoint)
  try {
    return await work(clients)
  } finally {
    clients.close()
  }
}

async function readCampaign(hub: KillableHub): Promise<CampaignState> {
  return withControl(hub.endpoint, async ({ control }) =>
    getCampaign(control, { uid: CAMPAIGN }, operatorToken),
  )
}

/** Applies the round's plan as the operator would, and waits until the round is open. */
async function planRound(
  hub: KillableHub,
  round: number,
  changes: Partial<CampaignPlan> = {},
): Promise<CampaignState> {
  const attempt: RoundPlan = {
    round,
    attempt: 1,
    participants: NODES,
    minimumUpdates: NODES.length,
    deadlineSeconds: 600,
    rounds: 3,
    population: NODES.length,
  }
  const participants = NODES.map((node) => ({ node, pod: `pod-${node}` }))
  const plan = campaignPlan({ round: attempt, participants, evaluationDeadlineSeconds: 1, ...changes })
  await withControl(hub.endpoint, async ({ control }) => {
    await applyModel(control, modelPlan(), operatorToken)
    await applyCampaign(control, plan, operatorToken)
  })
  await until(async () => (await readCampaign(hub)).current?.round === round)
  return readCampaign(hub)
}

/** Uploads every node's update as a training pod would, and records the acknowledged nodes. */
async function sendAll(
  hub: KillableHub,
  round: number,
  base: string,
  acknowledged: Set<string>,
): Promise<void> {
  await Promise.all(
    NODES.map(async (node) => {
      await sendUpdate(hub, node, round, base)
      acknowledged.add(node)
    }),
  )
}

async function sendUpdate(hub: KillableHub, node: string, round: number, base: string): Promise<void> {
  const random = createRng(SEED + round)
  const signal = AbortSignal.timeout(180_000)
  const bytes = updateBytes(node, round)
  const path = join(updates, `${round}-${node}`)
  await writeFile(path, bytes)
  const { port, authority } = hub.endpoint
  const http = new HubHttp({
    host: '127.0.0.1',
    port,
    authority,
    readToken: () => Promise.resolve(podToken(node)),
  })
  const metadata = {
    path,
    size: bytes.byteLength,
    digest: sha256(bytes),
    samples: getSamples(node),
    steps: 3,
    loss: 0.5,
  }
  const key = { campaign: CAMPAIGN, round, participant: node }
  const backoff = { initialMs: 20, maximumMs: 100 }
  const update = { ...key, ...metadata, parameters: base, neverSent: true }
  // Alternate chunked and single-request uploads. The latter reuse the file of an already merged update.
  const chunkBytes = round % 2 === 1 ? 64 * 1024 : bytes.byteLength
  const outcome = await uploadUpdate(update, { http, signal, random, backoff, chunkBytes })
  expect(outcome).toEqual({ kind: 'accepted' })
  http.destroy()
}

/** Runs all rounds. Returns the digest of each round's merged parameters. */
async function runRounds(
  hub: KillableHub,
  disturb: (round: number, acknowledged: Set<string>) => Promise<void>,
): Promise<string[]> {
  const digests: string[] = []
  let base = sha256(Buffer.alloc(4 * PARAMETERS))
  for (let round = 1; round <= ROUNDS; round++) {
    await planRound(hub, round)
    const acknowledged = new Set<string>()
    await Promise.all([sendAll(hub, round, base, acknowledged), disturb(round, acknowledged)])
    await until(async () => (await readCampaign(hub)).current?.phase === RoundState_Phase.DONE)
    const { current } = await readCampaign(hub)
    expect(current).toMatchObject({ round, received: NODES.length, samples: 75 })
    base = current?.parametersDigest ?? ''
    digests.push(base)
  }
  return digests
}

describe('repeated hub crashes', () => {
  it(
    `merges every update exactly once, with a bit-identical result (seed ${SEED})`,
    async () => {
      const model = tinyModel(new Float32Array(PARAMETERS))
      const baseline = await KillableHub.create(model)
      const want = await runRounds(baseline, () => Promise.resolve())
      await baseline.remove()

      const hub = await KillableHub.create(model)
      const random = createRng(SEED)
      let kills = 0
      const killAndCheck = async (acknowledged: Set<string>): Promise<void> => {
        const acknowledgedBefore = new Set(acknowledged)
        await hub.kill()
        kills += 1
        await hub.start()
        const state = await readCampaign(hub)
        const accepted = state.participants
          .filter(({ updateAccepted }) => updateAccepted)
          .map(({ node }) => node)
        expect(accepted).toEqual(expect.arrayContaining([...acknowledgedBefore]))
        expect(state.current?.received).toBe(accepted.length)
      }
      const got = await runRounds(hub, async (round, acknowledged) => {
        const dir = join(hub.directory, 'campaigns', CAMPAIGN, 'rounds', String(round))
        for (let turn = 0; turn < 3; turn++) {
          await new Promise((resolve) => setTimeout(resolve, random() * 250))
          await killAndCheck(acknowledged)
        }
        const firstUpdate = NODES.map((node) => join(dir, 'updates', node, 'update.json'))
        await until(() => firstUpdate.some((path) => existsSync(path)))
        await killAndCheck(acknowledged)
        await until(() => existsSync(join(dir, 'commit.json')))
        await killAndCheck(acknowledged)
      })
      await hub.remove()
      expect(kills).toBe(20)
      expect(got).toEqual(want)
    },
    TIMEOUT_MS,
  )
})

describe('hub crashes with FedBuff', () => {
  const strategy = JSON.stringify({ type: 'FedBuff', bufferSize: 2, maxStaleness: 2 })
  const training = { ...(campaignPlan().training as TrainingPlan), strategy }
  const buffered = (round: number): Partial<CampaignPlan> => {
    const attempt = { round, attempt: 1, participants: NODES, minimumUpdates: 2, deadlineSeconds: 600 }
    return { training, round: { ...attempt, rounds: 3, population: NODES.length } }
  }
  const waitUntilDone = async (hub: KillableHub): Promise<string> => {
    await until(async () => (await readCampaign(hub)).current?.phase === RoundState_Phase.DONE)
    const { current } = await readCampaign(hub)
    expect(current).toMatchObject({ received: 2, wanted: 2 })
    return current?.parametersDigest ?? ''
  }

  /** Round 2 merges a stale update from node f (round 1) with a fresh update from node b. */
  async function runTwoRounds(hub: KillableHub, disturb: () => Promise<void>): Promise<string> {
    const initial = sha256(Buffer.alloc(4 * PARAMETERS))
    await planRound(hub, 1, buffered(1))
    for (const node of ['a', 'b']) await sendUpdate(hub, node, 1, initial)
    const first = await waitUntilDone(hub)
    await planRound(hub, 2, buffered(2))
    await sendUpdate(hub, 'f', 1, initial)
    await disturb()
    await sendUpdate(hub, 'f', 1, initial)
    expect((await readCampaign(hub)).current).toMatchObject({ round: 2, received: 1 })
    const commit = join(hub.directory, 'campaigns', CAMPAIGN, 'rounds', '2', 'commit.json')
    await Promise.all([sendUpdate(hub, 'b', 2, first), until(() => existsSync(commit)).then(disturb)])
    return waitUntilDone(hub)
  }

  it(
    'merges an acknowledged stale update exactly once, with a bit-identical result',
    async () => {
      const model = tinyModel(new Float32Array(PARAMETERS))
      const results: string[] = []
      for (const kills of [false, true]) {
        const hub = await KillableHub.create(model)
        results.push(
          await runTwoRounds(hub, async () => {
            if (!kills) return
            await hub.kill()
            await hub.start()
          }),
        )
        await hub.remove()
      }
      expect(results[1]).toBe(results[0])
    },
    TIMEOUT_MS,
  )
})
