// A real training pod whose engine returns a given update instead of training.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'

import { pino } from 'pino'

import { ensureIdentityKey } from '#edge-agent/state-dir/identity.ts'
import type { Trainer, ModelFiles } from '#edge-agent/trainer/jobs.ts'
import { runTraining } from '#edge-agent/trainer/trainer.ts'
import { RELEASE } from '#federation/releases.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { type PlainUpdate, TestOperator } from '#federation/privacy/masking/testing/members.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { computeDigest } from '#util/digest.ts'
import { writeDurably } from '#util/files/durable.ts'
import { toBytes } from '#util/typed-arrays.ts'

export interface SyntheticPod {
  readonly node: string
  readonly hub: HubEndpoint
  /** The pod works in the subdirectory that is named after its node. */
  readonly folder: string
  readonly protection: Protection
  readonly operatorKey: string
  readonly train: (round: number) => PlainUpdate
  readonly signal: AbortSignal
}

export interface Identities {
  readonly operatorKey: string
  /** By node. */
  readonly certificates: ReadonlyMap<string, string>
}

/** Does what the init containers and the operator do before the pods start. */
export async function certifyNodes(
  nodes: readonly string[],
  getFolder: (node: string) => string,
  campaign = CAMPAIGN,
): Promise<Identities> {
  const operator = new TestOperator()
  const certificates = new Map<string, string>()
  for (const node of nodes) {
    await mkdir(getFolder(node), { recursive: true })
    certificates.set(node, operator.certify(campaign, node, await ensureIdentityKey(getFolder(node))))
  }
  return { operatorKey: operator.key, certificates }
}

/** Resolves once the signal has stopped the pod. */
export async function runSyntheticPod({ folder, train, ...options }: SyntheticPod): Promise<void> {
  await runTraining({
    ...options,
    campaign: CAMPAIGN,
    workFolder: join(folder, options.node),
    engine: createEngine(train),
    dataset: '',
    dataFolder: folder,
    threadEntry: new URL(import.meta.url),
    softwareVersion: RELEASE,
    log: pino({ level: process.env['EDGE_TEST_LOG'] ?? 'silent' }, process.stderr).child({
      node: options.node,
    }),
    random: Math.random,
  }).catch((error: unknown) => {
    if (!options.signal.aborted) throw error
  })
}

function createEngine(train: SyntheticPod['train']): Trainer<ModelFiles> {
  const unsupported = async (): Promise<never> => Promise.reject(new Error('this engine has no data'))
  return {
    train: async ({ round, outputFolder, outputName }) => {
      const { values, samples } = train(round)
      const bytes = toBytes(values)
      await writeDurably(join(outputFolder, outputName), bytes)
      return { samples, steps: 1, loss: 0, state: [], digest: computeDigest(bytes), size: bytes.byteLength }
    },
    evaluate: async () => Promise.resolve({ samples: 1, metrics: { loss: 0 } }),
    survey: unsupported,
    computeStatistics: unsupported,
    close: async () => Promise.resolve(),
  }
}
