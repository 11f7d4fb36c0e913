// Measures permutation importance: how much worse the metric gets if one column is shuffled among the scored samples.
// The work is limited by counts and not by time, so that the same run gives the same list.
import { hasClassLabels } from '#data-readers/label-notes.ts'
import { findDirection } from '#federation/metrics/settings.ts'
import { increment } from '#federation/metrics/statistics/statistic.ts'
import { summarizeEvaluations } from '#federation/metrics/summarize.ts'
import { type Inputs, MAX_LISTED_INPUTS, MAX_NAME_LENGTH } from '#insights/verdict/explanation.ts'
import { sum, sumBy } from '#util/sum.ts'
import { elementCount, type TrainingManifest } from '#training/manifest.ts'
import { Random } from '#training/random.ts'
import { selectRows, toSource } from '#training/runtime/sample-source.ts'
import { newBatch, type Samples, sequentialIndices } from '#training/runtime/samples.ts'
import type { InputGroup } from './input-groups.ts'
import { evaluateBlocks, type EvaluationContext, type ScoredSamples } from './scored-samples.ts'

/** As in scikit-learn. A spread needs two. */
const SHUFFLES = [5, 2]
/** A few samples give a noisy mean, and leave work to spare for more shuffles. */
const MAX_SHUFFLES = 10
/** Fewer samples would save nothing, because they fill one batch. */
const MIN_SAMPLES = 200
/** Limits the memory of one node's draw. */
const MAX_DRAWN_VALUES = 2 ** 22
/** The shuffles evaluate at most this many samples for each one that the nodes trained on alone. */
const SHARE_OF_TRAINING = 0.25
/** A run of any length affords this much, which takes a fraction of the program's start. */
const FREE = { samples: 60_000, values: 2e7, multiplications: 2e9 }
const SEED = 1

/** Scored samples in random order, with the model that predicts them. Classes take turns, so that none is missed. */
export interface Draw extends Samples {
  /** The number of samples that they were drawn from. */
  readonly total: number
  readonly anomalies: Float32Array | undefined
  /** The class of each drawn sample, and the size of each class before the draw. Numbers count as one class. */
  readonly strata: { readonly classes: readonly number[]; readonly sizes: ReadonlyMap<number, number> }
  readonly parameters: Float32Array
  readonly groups: readonly InputGroup[]
}

export interface ImportanceJob {
  readonly kind: 'importance'
  readonly draws: readonly Draw[]
  readonly metric: string
  /** The samples that the nodes trained on, counted once for each epoch. */
  readonly trained: number
}

export async function drawSamples(
  { source, anomalies }: ScoredSamples,
  manifest: TrainingManifest,
): Promise<Omit<Draw, 'parameters' | 'groups'>> {
  const { count: total, weights, labels } = source
  const marks = anomalies ?? (hasClassLabels(manifest) && labels?.length === total ? labels : undefined)
  const getClass = (sample: number): number => Math.round(marks?.[sample] ?? 0)
  const most = Math.ceil(MAX_DRAWN_VALUES / elementCount(manifest.input.shape.slice(1)))
  const sizes = new Map<number, number>()
  const turns = Array.from(new Random(SEED).permute(total), (sample) => {
    increment(sizes, getClass(sample))
    return { sample, turn: sizes.get(getClass(sample)) ?? 0 }
  })
  const order = Uint32Array.from(turns.sort((a, b) => a.turn - b.turn).slice(0, most), ({ sample }) => sample)
  const { x, y } = newBatch(manifest, order.length)
  await source.fill(order, { x, y })
  const pick = (values: Float32Array | undefined) => values && selectRows(values, total, order).slice()
  const strata = { classes: Array.from(order, getClass), sizes }
  return { x, y, total, strata, count: order.length, weights: pick(weights), anomalies: pick(anomalies) }
}

/** The weight of each of the first `count` samples: how many samples of its class it stands for. */
function weighStrata({ strata: { classes, sizes } }: Draw, count: number): number[] {
  const drawn = new Map<number, number>()
  for (const each of classes.slice(0, count)) increment(drawn, each)
  return classes.slice(0, count).map((each) => (sizes.get(each) ?? 0) / (drawn.get(each) ?? 1))
}

/** Returns undefined if the metric is undefined on the samples. Values move between nodes, as in their pooled rows. */
export async function measureImportance(
  job: ImportanceJob,
  base: EvaluationContext,
): Promise<Inputs | undefined> {
  const { metric, draws } = job
  const groups = draws[0]?.groups ?? []
  const plan = planShuffles(job, base.trainer.manifest)
  if (!plan) return { samples: 0, shuffles: 0, ranked: [], total: groups.length }
  const context = { ...base, settings: { metrics: [metric], minimumSamples: 0 } }
  const pool = poolDraws(draws, plan.share)
  const score = async (): Promise<number> => {
    const all = []
    for (const { scored, parameters } of pool.parts)
      all.push(await evaluateBlocks(scored, parameters, context))
    if (all.some(({ length }) => length === 0)) return NaN
    return summarizeEvaluations(all.flat(), context.settings).metrics[metric] ?? NaN
  }
  const intact = await score()
  const sign = findDirection(metric) === 'Higher' ? 1 : -1
  const random = new Random(SEED)
  const orders = Array.from({ length: plan.shuffles }, () => chooseDonors(pool.shares, random))
  const ranked: Inputs['ranked'] = []
  for (const { name, places } of groups) {
    const losses: number[] = []
    for (const order of orders) {
      pool.move(places, order)
      losses.push(sign * (intact - (await score())))
    }
    pool.move(places, sequentialIndices(pool.count))
    const importance = sum(losses) / losses.length
    if (!Number.isFinite(importance)) return undefined
    const spread = Math.sqrt(sumBy(losses, (loss) => (loss - importance) ** 2) / losses.length)
    ranked.push({ name: name.slice(0, MAX_NAME_LENGTH), importance, spread })
  }
  ranked.sort((a, b) => b.importance - a.importance)
  const { shuffles } = plan
  return { samples: pool.count, shuffles, ranked: ranked.slice(0, MAX_LISTED_INPUTS), total: groups.length }
}

/** `share` is the same for all nodes, so that each keeps its weight. Returns undefined if the inputs are too many. */
function planShuffles(
  { draws, trained }: ImportanceJob,
  { input, parameterCount }: TrainingManifest,
): { shuffles: number; share: number } | undefined {
  const width = elementCount(input.shape.slice(1))
  const free = Math.min(FREE.samples, FREE.values / width, FREE.multiplications / parameterCount)
  const perInput = Math.max(free, SHARE_OF_TRAINING * trained) / (draws[0]?.groups.length ?? 1)
  const total = sumBy(draws, (draw) => draw.total)
  const least = SHUFFLES.find((count) => perInput / count >= Math.min(total, MIN_SAMPLES))
  if (!least) return undefined
  const shuffles = Math.max(
    least,
    Math.min(MAX_SHUFFLES, Math.floor(perInput / Math.max(total, MIN_SAMPLES))),
  )
  return {
    shuffles,
    share: Math.min(perInput / shuffles / total, ...draws.map((each) => each.count / each.total)),
  }
}

/** Copies a share of each draw into one matrix, which all parts view. */
function poolDraws(draws: readonly Draw[], share: number) {
  const counts = draws.map(({ total, count }) => Math.min(count, Math.ceil(share * total)))
  const width = (draws[0]?.x.length ?? 0) / (draws[0]?.count ?? 1)
  const values = new Float32Array(sum(counts) * width)
  const shares = draws.map((draw, at) => weighStrata(draw, counts[at] ?? 0))
  let end = 0
  const parts = draws.map(({ x, y, weights, anomalies, count: drawn, parameters }, at) => {
    const count = counts[at] ?? 0
    const own = values.subarray(end, (end += count * width))
    const rows = sequentialIndices(count)
    own.set(selectRows(x, drawn, rows))
    const source = toSource({
      x: own,
      y: selectRows(y, drawn, rows),
      count,
      weights: Float32Array.from(shares[at] ?? [], (each, row) => each * (weights?.[row] ?? 1)),
    })
    return {
      parameters,
      scored: { source, anomalies: anomalies?.slice(0, count), blocks: [rows], arePeriods: false },
    }
  })
  const original = values.slice()
  /** Gives each sample the values at `places` of the sample that `order` names. */
  const move = (places: readonly number[], order: Uint32Array): void => {
    for (const [row, from] of order.entries())
      for (const place of places) values[row * width + place] = original[from * width + place] as number
  }
  return { parts, move, shares: shares.flat(), count: sum(counts) }
}

/**
 * Returns the sample whose values each sample gets. Each gives its values in proportion to its share, because a draw has
 * too many samples of rare classes. With equal shares, this is a permutation.
 */
function chooseDonors(shares: readonly number[], random: Random): Uint32Array {
  const step = sum(shares) / shares.length
  const donors = new Uint32Array(shares.length)
  let filled = 0
  let reached = 0
  for (const sample of random.permute(shares.length)) {
    reached += shares[sample] ?? 0
    while (filled < donors.length && (filled + 0.5) * step < reached) donors[filled++] = sample
  }
  random.shuffle(donors)
  return donors
}
