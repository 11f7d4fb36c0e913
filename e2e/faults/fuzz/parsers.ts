// Fuzz targets without a network. An input must be rejected in the documented way, or be safe for what follows.
import { deepStrictEqual, ok } from 'node:assert'
import { encodeUpdate, openUpdate } from '#federation/codecs/codec.ts'
import type { UploadCodec } from '#federation/codecs/configuration.ts'
import { EncodingError } from '#federation/codecs/errors.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { decodeAll } from '#federation/codecs/reader.ts'
import { bytesSource } from '#federation/codecs/source.ts'
import { randomUpdate } from '#federation/codecs/testing/updates.ts'
import { Survey } from '#federation/coordinator/campaign/survey.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { validateEvaluation } from '#federation/coordinator/nodes/validate-evaluation.ts'
import { OfferRecord } from '#federation/coordinator/store/records.ts'
import { createUpdateCheck } from '#federation/coordinator/updates/check-cache.ts'
import { readUpdateHeaders } from '#federation/coordinator/updates/upload-headers.ts'
import { summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { validateColumnStatistics } from '#federation/statistics/response.ts'
import { StatisticsAggregator } from '#federation/statistics/summarize.ts'
import { DataSummary, EvaluationResult, IntermediateOffer } from '#federation/wire/generated/tributary.ts'
import { validateOffer } from '#hub/campaigns/zones/validate-offer.ts'
import { uploadHeaders } from '#hub/testing/clients.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { computeDigest } from '#util/digest.ts'
import { COLUMN_STATISTICS, DIGEST, EVALUATIONS, REQUEST, SETTINGS, SUMMARY } from './samples.ts'
import { assertFinite, type Target } from './target.ts'
import { FILES } from './files.ts'

const { kernels } = loadKernels()

/** A matrix that is large enough for scales and a low rank, a vector, and running state. */
const LAYOUT = updateLayout([
  { shape: [40, 48], trainable: true },
  { shape: [9], trainable: true },
  { shape: [3], trainable: false },
])
const UPDATE = randomUpdate(1, LAYOUT)

/** Resolves with undefined if `parse` throws the expected kind of error. */
async function attempt<Result>(parse: () => Result, expected: new (...args: never[]) => Error) {
  try {
    return await parse()
  } catch (error) {
    if (error instanceof expected) return undefined
    throw error
  }
}

/** The decoders in C and in TypeScript must agree, and yield only finite values. */
function fuzzCodec(codec: UploadCodec): Target {
  const valid = encodeUpdate(UPDATE, LAYOUT, codec, 1)
  return async (mutator) => {
    const bytes = mutator.bytes(valid)
    const decode = async (decoders?: typeof kernels) =>
      attempt(
        async () => decodeAll(await openUpdate(bytesSource(bytes), LAYOUT, codec, decoders)),
        EncodingError,
      )
    const values = await decode(kernels)
    deepStrictEqual(values, await decode())
    ok(values?.every(Number.isFinite) ?? true, 'a decoded value is not finite')
    return values !== undefined
  }
}

/** Float32 is checked while it arrives, in chunks that may split a value. */
const fuzzFloat32: Target = (mutator) => {
  const bytes = mutator.bytes(new Uint8Array(UPDATE.buffer))
  const check = createUpdateCheck('Float32', kernels)
  const cuts = [0, mutator.below(40), mutator.below(40), mutator.below(UPDATE.byteLength)].sort(
    (a, b) => a - b,
  )
  for (const [index, start] of cuts.entries()) check.push(bytes.subarray(start, cuts[index + 1]))
  const verdict = check.verdict({ size: UPDATE.byteLength, digest: computeDigest(bytes) })
  const isValid =
    bytes.length === UPDATE.byteLength &&
    new Float32Array(Uint8Array.from(bytes).buffer).every(Number.isFinite)
  deepStrictEqual(verdict.ok, isValid)
  assertFinite(verdict)
  return verdict.ok
}

const HEADERS = uploadHeaders({
  campaign: '',
  round: 1,
  participant: '',
  bytes: new Uint8Array(16),
  parameters: DIGEST,
  samples: 10,
  steps: 3,
  loss: 0.5,
  initialLoss: 1,
})

const fuzzHeaders: Target = async (mutator) => {
  const damaged = mutator.value({ ...HEADERS, 'content-length': '16' })
  const headers = await attempt(() => readUpdateHeaders(damaged), RequestError)
  if (!headers) return false
  assertFinite(headers)
  const { offset, length, samples, steps } = headers
  ok(
    [offset + 1, length - offset + 1, samples, steps].every(
      (count) => Number.isSafeInteger(count) && count > 0,
    ),
  )
  return true
}

/** Two hostile nodes may cancel or overflow where one cannot. */
const fuzzEvaluation: Target = (mutator) => {
  const valid = mutator.pick(EVALUATIONS)
  const { statistics, samples, metrics } = valid
  const damage = () =>
    mutator.message(EvaluationResult, EvaluationResult.fromPartial({ statistics, samples, metrics }))
  const accepted = [damage(), damage()].filter((result) => validateEvaluation(result) === undefined)
  const all = [...accepted, ...(mutator.below(2) === 0 ? [valid] : [])]
  const evaluations = all.map((result, index) => ({ ...result, participant: `node-${index}` }))
  assertFinite(summarizeEvaluations(evaluations, SETTINGS))
  return accepted.length > 0
}

const fuzzColumnStatistics: Target = (mutator) => {
  const { statistics } = mutator.message(EvaluationResult, COLUMN_STATISTICS)
  if (!statistics || validateColumnStatistics(REQUEST, statistics) !== undefined) return false
  const responses = [statistics, COLUMN_STATISTICS.statistics ?? statistics].slice(0, 1 + mutator.below(2))
  const total = new StatisticsAggregator(REQUEST)
  for (const each of responses) total.add({ zone: 'north', statistics: each })
  assertFinite(total.summarize())
  return true
}

const fuzzSurvey: Target = (mutator) => {
  const survey = new Survey(
    { minimumSamples: 5, columns: 2, classes: 2, labels: 1 },
    { digest: DIGEST, size: 1 },
  )
  const problem = survey.add('a', mutator.message(DataSummary, SUMMARY))
  if (mutator.below(2) === 0) survey.add('b', SUMMARY)
  assertFinite(survey.statistics())
  return problem === undefined
}

const MEMBER = { digest: DIGEST, samples: 10, steps: 3, loss: 0.5, norm: 1, seconds: 2 }
const OFFER = {
  campaign: '',
  tier: 'east',
  round: 1,
  members: ['b', 'c'].map((node) => ({ node, ...MEMBER })),
}

const fuzzOffer: Target = async (mutator) => {
  const damaged = mutator.message(IntermediateOffer, OFFER)
  const offer = await attempt(() => validateOffer(damaged), RequestError)
  if (offer) OfferRecord.parse(JSON.parse(JSON.stringify(offer)))
  return offer !== undefined
}

export const PARSERS: Readonly<Record<string, Target>> = {
  'upload headers': fuzzHeaders,
  Float32: fuzzFloat32,
  Float16: fuzzCodec({ type: 'Float16' }),
  Int8: fuzzCodec({ type: 'Int8', rank: 4 }),
  Int4: fuzzCodec({ type: 'Int4', rank: 0 }),
  TopK: fuzzCodec({ type: 'TopK', fraction: 0.05 }),
  SparseTernary: fuzzCodec({ type: 'SparseTernary', fraction: 0.05 }),
  evaluations: fuzzEvaluation,
  'column statistics': fuzzColumnStatistics,
  'survey summaries': fuzzSurvey,
  'zone offers': fuzzOffer,
  ...FILES,
}
