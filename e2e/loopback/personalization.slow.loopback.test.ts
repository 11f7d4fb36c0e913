// Tests personalization on nodes whose labels have different offsets.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { afterEach, describe, expect, it } from 'vitest'

import type { StrategyConfigurationInput } from '#federation/aggregation/configuration.ts'
import type { TransferConfigurationInput } from '#federation/codecs/configuration.ts'
import type { Objective, Personalization } from '#training/index.ts'
import type { RoundState } from '#federation/wire/generated/tributary.ts'

import { LocalCampaign, NODES } from './testing/local-campaign.ts'

const ROUNDS = 3
/** Index range of the output bias (the last 2 of 72 parameters). This bias learns the label offset. */
const HEAD = { start: 70, end: 72 }
const LOCAL: Personalization = { type: 'LocalParameters', names: ['2.bias'] }
const DITTO: Personalization = { type: 'Ditto', lambda: 0.1 }

interface Variant {
  readonly personalization?: Personalization
  readonly strategy?: StrategyConfigurationInput
  readonly objective?: Objective
  readonly transfer?: TransferConfigurationInput
}

/** A campaign's result. `kept` holds each node's stored vectors, keyed by node and vector name. */
interface Outcome {
  readonly rounds: RoundState[]
  readonly initial: Float32Array
  readonly merged: Float32Array
  readonly kept: Record<string, Record<string, Buffer>>
  /** Each node's last update, as uploaded. */
  readonly sent: Record<string, Buffer>
}

let campaign: LocalCampaign | undefined
afterEach(async () => {
  await campaign?.end()
  campaign = undefined
})

/** Cached by variant. A campaign without restarts is deterministic, so tests can share its result. */
const baselines = new Map<string, Promise<Outcome>>()

async function runBaseline(variant: Variant): Promise<Outcome> {
  const key = JSON.stringify({ ...variant, name: undefined })
  const known = baselines.get(key) ?? run(variant, false)
  baselines.set(key, known)
  return await known
}

async function run(variant: Variant, disturbed: boolean): Promise<Outcome> {
  const { strategy = { type: 'FedAvg' }, objective = { type: 'Plain' }, ...others } = variant
  await campaign?.end()
  campaign = await LocalCampaign.begin({
    training: { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, objective, batchSize: 8 },
    strategy,
    ...others,
  })
  for (const node of disturbed ? NODES.slice(1) : NODES) campaign.startPod(node).catch(() => undefined)
  const rounds: RoundState[] = []
  for (let round = 1; round <= ROUNDS; round++) {
    const { current } = disturbed
      ? await campaign.finishRoundWithRestarts(round)
      : await campaign.finishRound(round)
    if (current) rounds.push(current)
  }
  const { initialParameters } = await campaign.compileReference()
  const kept: Outcome['kept'] = {}
  const sent: Outcome['sent'] = {}
  for (const node of NODES) {
    kept[node] = await readStoredVectors(campaign.workFolder(node))
    sent[node] = await readFile(join(campaign.workFolder(node), 'outbox', `${ROUNDS}.update`))
  }
  return {
    rounds,
    kept,
    sent,
    initial: new Float32Array(initialParameters.slice().buffer),
    merged: await campaign.parameters(rounds.at(-1)?.parametersDigest ?? ''),
  }
}

async function readStoredVectors(workFolder: string): Promise<Record<string, Buffer>> {
  const folder = join(workFolder, 'state')
  const record = JSON.parse(await readFile(join(folder, 'state.json'), 'utf8').catch(() => '{}')) as {
    vectors?: { name: string; file: string }[]
  }
  const vectors = await Promise.all(
    (record.vectors ?? []).map(async ({ name, file }) => [name, await readFile(join(folder, file))] as const),
  )
  return Object.fromEntries(vectors)
}

const toComparable = ({ rounds, kept, sent }: Outcome) => ({
  rounds: rounds.map(({ parametersDigest, metrics, evaluations }) => ({
    parametersDigest,
    metrics,
    evaluations,
  })),
  kept,
  sent,
})

describe('a personalized campaign', () => {
  it('reaches a lower loss on the nodes than the global model', async () => {
    const losses: Record<string, number> = {}
    for (const [name, personalization] of Object.entries({ none: undefined, local: LOCAL, ditto: DITTO })) {
      const { rounds } = await runBaseline(personalization ? { personalization } : {})
      expect(rounds.map(({ evaluations }) => evaluations)).toEqual(new Array(ROUNDS).fill(NODES.length))
      losses[name] = rounds.at(-1)?.metrics['loss'] ?? NaN
    }
    expect(losses['local']).toBeLessThan(losses['none']! / 2)
    expect(losses['ditto']).toBeLessThan(losses['none']! / 2)
  })

  it.each<{ name: string } & Variant>([
    { name: 'local parameters', personalization: LOCAL },
    {
      name: 'local parameters with SCAFFOLD',
      personalization: LOCAL,
      strategy: { type: 'Scaffold' },
      objective: { type: 'Scaffold' },
    },
    {
      name: 'local parameters with Int4 and error feedback',
      personalization: LOCAL,
      transfer: { upload: { codec: { type: 'Int4' }, errorFeedback: true } },
    },
    { name: 'the Ditto model', personalization: DITTO },
    {
      name: 'the Ditto model with FedDyn',
      personalization: DITTO,
      strategy: { type: 'FedDyn', alpha: 0.5 },
      objective: { type: 'FedDyn', alpha: 0.5 },
    },
  ])('gives bit-identical results when the hub and a pod restart in every round: $name', async (variant) => {
    const baseline = await runBaseline(variant)
    const disturbed = await run(variant, true)
    expect(toComparable(disturbed)).toEqual(toComparable(baseline))
    const name = variant.personalization === DITTO ? 'personalModel' : 'localParameters'
    const own = NODES.map((node) => baseline.kept[node]?.[name]?.toString('hex'))
    expect(own).not.toContain(undefined)
    expect(new Set(own).size).toBe(NODES.length)
  })

  it.each<{ name: string } & Variant>([
    { name: 'FedAvg' },
    { name: 'FedAdam', strategy: { type: 'FedAdam' } },
    { name: 'Median', strategy: { type: 'Median' } },
    { name: 'GeometricMedian', strategy: { type: 'GeometricMedian' } },
  ])('does not upload local parameters or change their global values: $name', async (variant) => {
    const { sent, initial, merged } = await runBaseline({ personalization: LOCAL, ...variant })
    for (const update of Object.values(sent)) {
      const values = new Float32Array(Uint8Array.from(update).buffer)
      expect([...values.subarray(HEAD.start, HEAD.end)]).toEqual([0, 0])
      expect(values.subarray(0, HEAD.start).some((value) => value !== 0)).toBe(true)
    }
    expect(merged.subarray(HEAD.start, HEAD.end)).toEqual(initial.subarray(HEAD.start, HEAD.end))
    expect(merged.subarray(0, HEAD.start)).not.toEqual(initial.subarray(0, HEAD.start))
  })

  it('fails at startup when a pattern matches no parameter', async () => {
    campaign = await LocalCampaign.begin({
      training: { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 8 },
      strategy: { type: 'FedAvg' },
      personalization: { type: 'LocalParameters', names: ['head.*'] },
    })
    await expect.poll(async () => (await campaign?.state())?.failureReason).toBe('TrainingNotPossible')
    expect((await campaign.state()).failureMessage).toContain(
      '"head.*" matches no parameter; training changes "0.weight", "0.bias"',
    )
  })
})
