// With quantized downloads, the published version must be bit-identical to what the nodes evaluated, and a small delta
// from the agents' version. Quantization is real; a fake model file holds only its parameters.
import { readFile } from 'node:fs/promises'
import { afterEach, expect, it } from 'vitest'
import type { ModelCompiler, ModelDeltaParts } from '#federation/coordinator/compiler.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { applyDelta } from '#federation/tensors/apply-delta.ts'
import { quantizationOf } from '#federation/tensors/codec.ts'
import { updateLayout } from '#federation/tensors/layout.ts'
import { quantizeForPublication } from '#federation/tensors/publication.ts'
import { bytesSource } from '#federation/tensors/source.ts'
import { digestOf } from '#federation/wire/digest.ts'
import { type ModelVersion, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { patch } from './testing/clients.ts'
import { podToken, tinyCompiler, tinyModel } from './testing/fakes.ts'
import { MODEL_URI } from './testing/harness.ts'
import { Story, until } from './testing/story.ts'

const COUNT = 4096
const START = Float32Array.from({ length: COUNT }, (_, index) => Math.sin(index))
const TENSORS = [{ shape: [COUNT], trainable: true }]
const LAYOUT = updateLayout(TENSORS)

const floatsIn = (bytes: Buffer): Float32Array => new Float32Array(Uint8Array.from(bytes).buffer)
const bytesOf = ({ buffer }: Float32Array): Uint8Array => new Uint8Array(buffer)

const quantize: ModelCompiler['quantize'] = async ({ type, seed, ...parts }) => {
  const { published, delta, carry } = await quantizeForPublication({
    base: floatsIn(await readFile(parts.base)),
    next: floatsIn(await readFile(parts.next)),
    ...(parts.carry !== undefined && { carry: floatsIn(await readFile(parts.carry)) }),
    ...{ layout: LAYOUT, quantization: quantizationOf(type, 16), seed },
  })
  return { parameters: bytesOf(published), delta, carry: bytesOf(carry) }
}

let story: Story
/** The version deltas that the hub requested from the compiler. */
let asked: Required<ModelDeltaParts>[]
afterEach(async () => story.end())

interface Campaign {
  /** The number of rounds in the manifest. */
  readonly rounds: number
  /** The rounds after which a version is published. */
  readonly published: readonly number[]
  /** Called after a round is evaluated and before it is published. */
  readonly evaluated?: () => Promise<void>
}

/** Runs the campaign. Returns each version with the digest of the model that the nodes evaluated. */
async function versionsOf({ rounds, published, evaluated }: Campaign) {
  asked = []
  const modelDelta: ModelCompiler['modelDelta'] = async (parts) => {
    if (parts.rounding) asked.push({ ...parts, rounding: parts.rounding })
    return Promise.resolve(undefined)
  }
  story = await Story.begin({ compiler: { ...tinyCompiler, quantize, modelDelta } })
  story.test.files.set(MODEL_URI, tinyModel(START))
  await story.modelReady()
  const plan = campaignPlan()
  const transfer = JSON.stringify({ download: { type: 'Int4' } })
  const made: { version: ModelVersion; evaluatedDigest: string; kept: string | undefined }[] = []
  for (let round = 1; round <= Math.max(...published); round++) {
    const alone = { attempt: 1, participants: ['a'], minimumUpdates: 1, deadlineSeconds: 60, population: 1 }
    await story.applyCampaign({
      training: { ...plan.training!, transfer },
      round: { round, ...alone, rounds },
    })
    const a = story.participant('a')
    const { keptParameters } = await a.told('train', round)
    const update = START.map((_, index) => Math.cos(round * index) / 100)
    await patch(story.endpoint, await story.updateOf(a, 'a', bytesOf(update)), { token: podToken('a') })
    const { parameters } = await a.told('evaluate', round)
    const bytes = floatsIn((await story.blob(parameters?.digest ?? '', podToken('a'))).body)
    await story.evaluate(a, round, { loss: round })
    await story.phase(RoundState_Phase.DONE)
    await evaluated?.()
    if (!published.includes(round)) continue
    const version = await story.publish(round)
    made.push({ version, evaluatedDigest: digestOf(tinyModel(bytes)), kept: keptParameters })
  }
  return made
}

/** Rebuilds the model file as an agent would, from the previous version and the quantized deltas. */
async function followed({ base, rounding }: Required<ModelDeltaParts>): Promise<Buffer> {
  let values = floatsIn((await readFile(base)).subarray(tinyModel(new Float32Array(0)).length))
  for (const delta of rounding.deltas)
    values = await applyDelta(values, bytesSource(await readFile(delta)), LAYOUT)
  return tinyModel(values)
}

it.each([
  { name: 'that ends as planned', rounds: 2, published: [2], steps: 1 },
  { name: 'that ends early', rounds: 9, published: [2], steps: 2 },
  { name: 'that publishes every round', rounds: 2, published: [1, 2], steps: 1 },
])(
  'lets agents rebuild the evaluated model from the quantized deltas of a campaign $name',
  async (campaign) => {
    const made = await versionsOf(campaign)
    const base = (await story.model()).versions.at(-1)!
    const { stream } = story.follow('a', [])
    const before = [base, ...made.map(({ version }) => version)].at(-2)!
    const names = {
      namespace: 'city',
      name: 'traffic',
      failureReason: '',
      failureMessage: '',
      failedVersion: 0,
    }
    stream.write({
      softwareVersion: 'test',
      models: [{ ...names, version: before.version, digest: before.digest }],
    })
    await until(() => asked.length > 0)
    stream.cancel()
    const { version, evaluatedDigest } = made.at(-1)!
    expect(version.digest).toBe(evaluatedDigest)
    expect(version.metrics).toEqual({ loss: campaign.published.at(-1) })
    expect(asked[0]?.rounding.deltas).toHaveLength(campaign.steps)
    expect(digestOf(await followed(asked[0]!))).toBe(version.digest)
  },
)

it('publishes the evaluated model even if the hub restarts before publishing', async () => {
  const [made] = await versionsOf({ rounds: 1, published: [1], evaluated: async () => story.restart() })
  expect(made?.version.digest).toBe(made?.evaluatedDigest)
})

it("asks nodes to keep the parameters that the last round's delta will be based on", async () => {
  const [made] = await versionsOf({ rounds: 2, published: [2] })
  expect(made?.kept).toBe(digestOf(bytesOf(START)))
})
