// Says what each guarantee cost, and what a simulation of privacy leaves out.
import { describeUnit, getUnit } from '#federation/privacy/unit.ts'
import { formatWithError } from '#crds/common/with-error.ts'
import { getSpecMasking } from '#federation/privacy/settings-from-spec.ts'
import { checkMaskingRange } from '#operator/federated-round/masking-range.ts'
import { formatPercent } from '#util/text/percent.ts'
import type { Comparisons } from '../comparisons.ts'
import type { FinalResult, RunResult } from '../engine/engine.ts'
import { ORDINARY_TRAINING, withOrdinaryTraining } from '../ordinary-training.ts'
import { formatNumber } from './units.ts'

const SEEDED =
  'The noise follows from the seed in fleet.yaml: try other seeds to see how much it matters. Simulated results, ' +
  'including saved models, have no guarantee.'
const KEEP_NORM = '. With rows.samplingRate that is usual: tune the learning rate before the norm'
const MASKING = 'Secure aggregation is simulated without the time and bytes of keys, shares and masking.'

/** The median is too low: most samples soon fit the model and have tiny gradients, while the others drive learning. */
const SUGGESTED_QUANTILE = 0.9

export function formatPrivacy(runs: readonly RunResult[], comparisons: Comparisons): string[] {
  const costs = runs.flatMap((run) => {
    const plain = runs.find(({ name }) => name === comparisons.get(run.name))
    return plain
      ? [
          `  ${describeCost(run, plain)}`,
          ...describeOrdinary(run, plain),
          ...describeClipping(run),
          ...describeRange(run),
        ]
      : []
  })
  return [
    ...(costs.length > 0 ? ['\nCost of the guarantees:', ...costs, `  ${SEEDED}`] : []),
    ...(runs.some(({ round }) => getSpecMasking(round.spec)) ? [`\n${MASKING}`] : []),
  ]
}

function describeCost(run: RunResult, plain: RunResult): string {
  const { name, round, final } = run
  const { guarantee } = { ...round.spec.privacy }
  const cost =
    final && plain.final
      ? compare({ ...run, final }, { ...plain, final: plain.final })
      : `unknown, because ${final ? plain.name : name} did not complete`
  return `${name} (${guarantee && describeUnit(getUnit(guarantee))}, epsilon ${guarantee?.epsilon}): ${cost}`
}

function describeOrdinary({ round: { spec } }: RunResult, plain: RunResult): string[] {
  if (withOrdinaryTraining(spec) === spec) return []
  return [
    `    The learning rate suits only clipped gradients, so ${plain.name} and any nodes alone use ${ORDINARY_TRAINING}.`,
  ]
}

/** A device has at most as many groups as samples. */
function describeRange({ round: { spec }, mostSamples }: RunResult): string[] {
  const warning = checkMaskingRange(spec, mostSamples && mostSamples * (1 - spec.evaluation.holdoutFraction))
  return warning === undefined ? [] : [`    warning: ${warning}`]
}

function describeClipping({ round, gradientNorms = [] }: RunResult): string[] {
  const { maximumNorm: norm, groupBy } = { ...round.spec.privacy?.guarantee?.rows }
  if (norm === undefined || gradientNorms.length === 0) return []
  const sorted = Float64Array.from(gradientNorms).sort()
  const clipped = sorted.filter((each) => each > norm).length
  const share = `rows.maximumNorm ${norm} clips ${formatPercent(clipped / sorted.length, 0)} of ${sorted.length} measured ${groupBy ? 'groups' : 'samples'}`
  const suggested = Number((sorted[Math.floor(SUGGESTED_QUANTILE * sorted.length)] ?? 0).toPrecision(2))
  // A norm of 0 is invalid, and one within a factor of two is not worth another run.
  if (suggested === 0 || Math.abs(Math.log2(suggested / norm)) < 1) return [`    ${share}`]
  if (suggested > norm) return [`    ${share}${KEEP_NORM}`]
  return [`    ${share}; try ${suggested}, which would clip 10 %`]
}

type Completed = RunResult & { readonly final: FinalResult }

function compare({ round, final }: Completed, plain: Completed): string {
  // Unlike the devices' metric, that of the test set has no noise.
  const usesTest = final.test !== undefined && !round.spec.personalization
  const [own = {}, other = {}] = [final, plain.final].map(({ test, metrics }) => (usesTest ? test : metrics))
  const metric = 'accuracy' in own ? 'accuracy' : (round.status?.metricName ?? 'loss')
  const value = own[metric]
  const without = other[metric]
  if (value === undefined || without === undefined) return `unknown, because a campaign has no ${metric}`
  const { rows, maxMetric } = { ...round.spec.privacy?.guarantee }
  const caveats = [
    rows?.groupBy && ' as a mean over groups',
    maxMetric && ` with each sample limited to ${maxMetric}`,
  ]
  const caveat = caveats.filter(Boolean).join('')
  const shown = usesTest
    ? `test ${metric} ${formatNumber(value)}`
    : `${metric} ${formatWithError(value, final.metricError ?? 0)}${caveat}`
  if (caveat && !usesTest)
    return `${shown}, which cannot be compared with ${formatNumber(without)} in ${plain.name}; a test set can`
  const points = metric === 'accuracy' ? `: ${describePoints(100 * (without - value))}` : ''
  return `${shown}, against ${formatNumber(without)} in ${plain.name}${points}`
}

const describePoints = (lost: number): string =>
  `${Math.abs(lost).toFixed(1)} points ${lost < 0 ? 'higher' : 'lower'}`
