// Runs the lights example on one x64 and one emulated ARM64 node, with compressed updates and deltas. Hub, operator,
// training pods and agents are real; Kubernetes objects are in memory.
import { globSync } from 'node:fs'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { pino } from 'pino'
import { useOwnModel } from '#e2e/product/own-model.ts'
import { writeExample } from '#cli/new/new.ts'
import { fetchServedVersion, predictOutput } from '#cli/run/inference.ts'
import { type LocalCampaign, startLocalCampaign } from '#cli/run/local-campaign.ts'
import { Rollout } from '#crds/edge-model/rollout.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { createClock } from '#util/clock.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'
import { type CampaignFolder, readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { edgeModels } from '#operator/runtime/custom-resources.ts'
import { CLI_ENTRY } from '#cli/testing/entry.ts'
import { getEffectiveSpec } from '#crds/federated-round/effective.ts'

const MODEL = 'lights'
const TIMEOUT_MS = 15 * 60_000
const PREDICTION_TIMEOUT_MS = 60_000
const PIXEL_VALUES = 3 * 32 * 32
/** Shortens the emulated node's training. */
const KEEP_ONE_IN = 8

export interface FleetOptions {
  /** An empty directory, which the caller deletes. */
  readonly dir: string
  /** Executable and arguments of the ARM64 edge program. */
  readonly arm64: readonly string[]
  /** Overrides fields of the FederatedRound's spec. */
  readonly spec: object
}

export interface FleetOutcome {
  readonly status: FederatedRoundStatus
  /** The logs of all pods on the ARM64 node. */
  readonly log: string
  /** The largest difference between the two agents' scores for version 2. */
  readonly difference: number
}

export async function runMixedFleet(options: FleetOptions): Promise<FleetOutcome> {
  const { dir } = options
  const { PATH = '' } = process.env
  const campaign = await startLocalCampaign(await writeFolder(options), dir, {
    clock: createClock({ now: () => Date.now(), monotonic: () => performance.now() }),
    random: Math.random,
    log: pino({ level: 'fatal' }),
    entry: CLI_ENTRY,
    fetch: () => Promise.reject(new Error('fetch is disabled in this test')),
    program: [await writeDispatcher(options)],
    environment: { PATH, ...COMPILE_CACHE_ENV },
    userEnvironment: {},
  })
  try {
    const status = await waitForEnd(campaign)
    if (status.phase !== 'Completed') throw new Error(`the campaign failed: ${JSON.stringify(status)}`)
    await rollOutByDelta(campaign, dir)
    return { status, difference: await compareAnswers(campaign), log: await readArm64Logs(dir) }
  } catch (error) {
    throw new Error(`${String(error)}\nLogs of the ARM64 node:\n${await readArm64Logs(dir)}`, {
      cause: error,
    })
  } finally {
    await campaign.stop()
  }
}

async function writeFolder({ dir, spec }: FleetOptions): Promise<CampaignFolder> {
  const folder = path.join(dir, 'campaign')
  await writeExample({ example: MODEL, folder, devices: ['x64', 'arm64'], seed: 1 })
  await useOwnModel(folder)
  const images = globSync(path.join(folder, 'data/arm64/**/*.png')).sort()
  for (const image of images.filter((_, index) => index % KEEP_ONE_IN !== 0)) await rm(image)
  const read = await readCampaignFolder(folder)
  const nodeSelector = { matchLabels: { 'kubernetes.io/hostname': 'x64' } }
  const rollout = Rollout.parse({ steps: [{ nodes: 1, nodeSelector, minReadySeconds: 0 }] })
  const completion = { minUpdates: 2, deadlineSeconds: TIMEOUT_MS / 1000 }
  return {
    ...read,
    models: read.models.map((model) => ({ ...model, spec: { ...model.spec, rollout } })),
    rounds: read.rounds.map((round) => {
      const training = { ...round.spec.training, epochs: 1 }
      return {
        ...round,
        spec: getEffectiveSpec({
          spec: FederatedRoundSpec.parse({ ...round.spec, training, completion, ...spec }),
        }),
      }
    }),
  }
}

/** All pods start from one program. This one tells the node from the directories in a pod's arguments. */
async function writeDispatcher({ dir, arm64 }: FleetOptions): Promise<string> {
  const start = (words: readonly string[]): string =>
    `exec ${words.map((word) => `'${word}'`).join(' ')} "$@"`
  const lines = [
    '#!/bin/sh',
    `case "$*" in *'${dir}/devices/arm64/'*) ${start(arm64)} ;; esac`,
    start([process.execPath, fileURLToPath(CLI_ENTRY), 'edge']),
  ]
  const script = path.join(dir, 'edge')
  await writeFile(script, `${lines.join('\n')}\n`, { mode: 0o755 })
  return script
}

async function waitForEnd({ caches }: LocalCampaign): Promise<FederatedRoundStatus> {
  return await waitFor({ what: 'the end of the campaign', timeoutMs: TIMEOUT_MS }, async () => {
    const status = caches.campaigns.list(() => true)[0]?.status
    return await Promise.resolve(
      status?.phase === 'Completed' || status?.phase === 'Failed' ? status : undefined,
    )
  })
}

/** On loopback, a full download would finish before the hub has a delta. So the ARM64 node is held back until then. */
async function rollOutByDelta(campaign: LocalCampaign, dir: string): Promise<void> {
  await waitForVersion(campaign, 'x64', 2)
  await waitForVersion(campaign, 'arm64', 1)
  const blobs = path.join(dir, 'hub/blobs/sha256')
  await waitFor({ what: 'a model delta on the hub', timeoutMs: TIMEOUT_MS }, async () => {
    const files = await Promise.all((await readdir(blobs)).map((name) => readFile(path.join(blobs, name))))
    return files.find((bytes) => bytes.toString('latin1', 0, 4) === 'TRM1')
  })
  for (const { metadata } of campaign.caches.models.list(() => true))
    await campaign.client.mergePatch(edgeModels, metadata, {
      spec: { rollout: Rollout.parse({ version: 2 }) },
    })
  await waitForVersion(campaign, 'arm64', 2)
}

async function waitForVersion({ agents }: LocalCampaign, node: string, version: number): Promise<void> {
  await waitFor({ what: `version ${version} on node ${node}`, timeoutMs: TIMEOUT_MS }, async () =>
    (await fetchServedVersion(agents.get(node) ?? '', MODEL)) === version ? true : undefined,
  )
}

/** Sends pixels instead of files, because on a loaded machine the emulated decoder does not start within its timeout. */
async function compareAnswers({ agents }: LocalCampaign): Promise<number> {
  const images = [3, 7, 11].map((step) =>
    Array.from({ length: PIXEL_VALUES }, (_, index) => (index * step) % 256),
  )
  const answer = async (node: string): Promise<number[]> =>
    await waitFor({ what: `predictions from node ${node}`, timeoutMs: PREDICTION_TIMEOUT_MS }, async () =>
      (await predictOutput(agents.get(node) ?? '', MODEL, images, 'scores')).rows.flat(),
    )
  const x64 = await answer('x64')
  const arm64 = await answer('arm64')
  if (new Set(x64).size < 2) throw new Error(`the scores do not vary: ${x64.join(', ')}`)
  return Math.max(...x64.map((score, index) => Math.abs(score - (arm64[index] ?? NaN))))
}

async function readArm64Logs(dir: string): Promise<string> {
  const files = globSync(path.join(dir, 'devices/arm64/pods/*/log'))
  return (await Promise.all(files.map((file) => readFile(file, 'utf8')))).join('')
}
