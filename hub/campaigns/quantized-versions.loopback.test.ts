// With quantized downloads, the published version must be bit-identical to the model that the nodes evaluated, and
// agents must need only a small delta. Quantization is real; the model file is a fake.
import { readFile } from 'node:fs/promises'
import { afterEach, expect, it } from 'vitest'
import { RELEASE } from '#federation/releases.ts'
import type { ModelCompiler, ModelDeltaParts } from '#federation/coordinator/compiler.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { applyDelta } from '#federation/codecs/deltas/apply-delta.ts'
import { getQuantization } from '#federation/codecs/codec.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { encodeQuantizedDelta } from '#federation/codecs/deltas/quantized-delta.ts'
import { bytesSource } from '#federation/codecs/source.ts'
import { computeDigest } from '#util/digest.ts'
import { type ModelVersion, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { patch } from '../testing/clients.ts'
import { podToken, tinyCompiler, tinyModel } from '../testing/fakes.ts'
import { MODEL_URI } from '../testing/harness.ts'
import { Scenario, until } from '../testing/scenario.ts'

const COUNT = 4096
const START = Float32Array.from({ length: COUNT }, (_, index) => Math.sin(index))
const TENSORS = [{ shape: [COUNT], trainable: true }]
const LAYOUT = updateLayout(TENSORS)

const toFloats = (bytes: Buffer): Float32Array => new Float32Array(Uint8Array.from(bytes).buffer)
const toBytes = ({ buffer }: Float32Array): Uint8Array => new Uint8Array(buffer)

const quantize: ModelCompiler['quantize'] = async ({ type, seed, ...parts }) => {
  const { published, delta, carry } = await encodeQuantizedDelta({
    base: toFloats(await readFile(parts.base)),
    next: toFloats(await readFile(parts.next)),
    ...(parts.carry !== undefined && { carry: toFloats(await readFile(parts.carry)) }),
    layout: LAYOUT,
    quantization: getQuantization(type, 16),
    seed,
  })
  return { parameters: toBytes(published), delta, carry: toBytes(carry) }
}

let scenario: Scenario
/** The version deltas that the hub requested from the compiler. */
let deltaRequests: Required<ModelDeltaParts>[]
afterEach(async () => scenario.stop())

interface Campaign {
  /** The number of rounds in the manifest. */
  readonly rounds: number
  /** The rounds after which a version is published. */
  readonly published: readonly number[]
  /** Called after a round is evaluated and before it is published. */
  readonly evaluated?: () => Promise<void>
}

/** Runs the campaign. Returns each version with the digest of the model that the nodes evaluated. */
async function runCampaign({ rounds, published, evaluated }: Campaign) {
  deltaRequests = []
  const modelDelta: ModelCompiler['modelDelta'] = async (parts) => {
    if (parts.rounding) deltaRequests.push({ ...parts, rounding: parts.rounding })
    return Promise.resolve(undefined)
  }
  scenario = await Scenario.start({ compiler: { ...tinyCompiler, quantize, modelDelta } })
  scenario.test.files.set(MODEL_URI, tinyModel(START))
  await scenario.modelReady()
  const plan = campaignPlan()
  const transfer = JSON.stringify({ download: { type: 'Int4' } })
  const made: { version: ModelVersion; evaluatedDigest: string; kept: string | undefined }[] = []
  for (let round = 1; round <= Math.max(...published); round++) {
    const alone = { attempt: 1, participants: ['a'], minimumUpdates: 1, deadlineSeconds: 60, population: 1 }
    await scenario.applyCampaign({
      training: { ...plan.training!, transfer },
      round: { round, ...alone, rounds },
    })
    const a = scenario.participant('a')
    const { keptParameters } = await a.waitFor('train', round)
    const update = START.map((_, index) => Math.cos(round * index) / 100)
    await patch(scenario.endpoint, await scenario.buildUpdate(a, 'a', toBytes(update)), {
      token: podToken('a'),
    })
    const { parameters } = await a.waitFor('evaluate', round)
    const bytes = toFloats((await scenario.blob(parameters?.digest ?? '', podToken('a'))).body)
    await scenario.evaluate(a, round, { loss: round })
    await scenario.waitForPhase(RoundState_Phase.DONE)
    await evaluated?.()
    if (!published.includes(round)) continue
    const version = await scenario.publish(round)
    made.push({ version, evaluatedDigest: computeDigest(tinyModel(bytes)), kept: keptParameters })
  }
  return made
}

/** Rebuilds the model file as an agent would, from the previous version and the quantized deltas. */
async function rebuildModel({ base, rounding }: Required<ModelDeltaParts>): Promise<Buffer> {
  let values = toFloats((await readFile(base)).subarray(tinyModel(new Float32Array(0)).length))
  for (const delta of rounding.deltas)
    values = await applyDelta(values, bytesSource(await readFile(delta)), LAYOUT)
  return tinyModel(values)
}

it.each([
  { name: 'that ends as planned', rounds: 2, published: [2], steps: 1 },
  { name: 'that ends early', rounds: 9, published: [2], steps: 2 },
  { name: 'that publishes every round', rounds: 2, published: [1, 2], steps: 1 },
])('produces deltas that rebuild the evaluated model (campaign $name)', async (campaign) => {
  const made = await runCampaign(campaign)
  const base = (await scenario.model()).versions.at(-1)!
  const { stream } = scenario.follow('a', [])
  const before = [base, ...made.map(({ version }) => version)].at(-2)!
  const names = {
    namespace: 'city',
    name: 'traffic',
    failureReason: '',
    failureMessage: '',
    failedVersion: 0,
  }
  stream.write({
    softwareVersion: RELEASE,
    models: [{ ...names, version: before.version, digest: before.digest }],
  })
  await until(() => deltaRequests.length > 0)
  stream.cancel()
  const { version, evaluatedDigest } = made.at(-1)!
  expect(version.digest).toBe(evaluatedDigest)
  expect(version.metrics).toEqual({ loss: campaign.published.at(-1) })
  expect(deltaRequests[0]?.rounding.deltas).toHaveLength(campaign.steps)
  expect(computeDigest(await rebuildModel(deltaRequests[0]!))).toBe(version.digest)
})

it('publishes the evaluated model even if the hub restarts before publishing', async () => {
  const [made] = await runCampaign({ rounds: 1, published: [1], evaluated: async () => scenario.restart() })
  expect(made?.version.digest).toBe(made?.evaluatedDigest)
})

it("asks nodes to keep the base parameters of the last round's delta", async () => {
  const [made] = await runCampaign({ rounds: 2, published: [2] })
  expect(made?.kept).toBe(computeDigest(toBytes(START)))
})
