// Finds a few columns that give the label away, such as a cancellation fee, flags for each kind of failure, or the parts of a sum.
import { sum, sumBy } from '#util/sum.ts'

/** Some rows of all nodes, in random order. */
export interface Examples {
  readonly inputs: readonly Input[]
  readonly labels: readonly number[]
  readonly hasClasses: boolean
}

export interface Input {
  readonly title: string
  readonly hasClasses: boolean
  /** NaN is a missing value. */
  readonly values: readonly number[]
}

const MIN_ROWS = 50
/** With fewer errors by chance, a column may avoid them all by luck. */
const MIN_CHANCE_ERRORS = MIN_ROWS / 2
const MAX_BORDER_SHARE = 0.25
/** A column has a usual value if at least one row in this many has it. */
const ROWS_PER_USUAL = 5
/** The share of the label's variation that one column may leave unexplained. With two even classes, 0.04 is 1 % of the rows. */
const MAX_ERROR = { numbers: 0.01, classes: 0.04 }
/** Rules may leave this share of the errors that the most frequent class makes. */
const MAX_RULE_ERROR = 0.1
const MAX_RULES = 6
const MIN_RULE_ROWS = 5
const MIN_PURITY = 0.97
const MAX_TERMS = 4
/** Measurements rarely follow from others this exactly, unless the label was computed from them. */
const MAX_RESIDUAL = 0.002

/** Returns the columns of each leak. */
export function findLeaks(examples: Examples): Input[][] {
  const { inputs, labels, hasClasses } = examples
  if (labels.length < MIN_ROWS) return []
  const single = inputs.filter((input) => predictsAlone(input, examples))
  if (single.length > 0) return single.map((input) => [input])
  const together = hasClasses ? findRules(examples) : findFormula(examples)
  return together.length > 0 ? [together] : []
}

/** Sorts the rows by the column. If neighbors then nearly always have the same label, that column alone predicts it. */
function predictsAlone(input: Input, { labels, hasClasses }: Examples): boolean {
  const measure = (ordered: readonly number[]): number =>
    sumBy(ordered.keys(), (at) => {
      const difference = (ordered[at] as number) - (ordered[Math.max(0, at - 1)] as number)
      return hasClasses ? Number(difference !== 0) : difference ** 2
    })
  const chance = measure(labels)
  if (chance === 0 || (hasClasses && chance < MIN_CHANCE_ERRORS)) return false
  const keys = input.values.map((value) => (Number.isNaN(value) ? Number.MAX_VALUE : value))
  const order = [...labels.keys()].sort((one, other) => (keys[one] as number) - (keys[other] as number))
  // Even a perfect column has a change of label between two of its classes or categories.
  const borders = hasClasses ? new Set(input.hasClasses ? keys : labels).size - 1 : 0
  const error = measure(order.map((row) => labels[row] as number)) - borders
  return (
    borders < chance * MAX_BORDER_SHARE && error <= chance * MAX_ERROR[hasClasses ? 'classes' : 'numbers']
  )
}

function countErrors(labels: readonly number[], rows: readonly number[]): number {
  const counts = new Map<number | undefined, number>()
  for (const row of rows) counts.set(labels[row], (counts.get(labels[row]) ?? 0) + 1)
  return rows.length - Math.max(0, ...counts.values())
}

/**
 * Takes away the rows that have one class wherever a column has, or lacks, its usual value. Thresholds are not tried,
 * because a few of them also separate the classes of an honest but easy task.
 */
function findRules({ inputs, labels }: Examples): Input[] {
  let rows = [...labels.keys()]
  const baseline = countErrors(labels, rows)
  const tests = inputs.flatMap((input) => listTests(input).map((test) => ({ input, test })))
  const used = new Set<Input>()
  let mistakes = 0
  for (let rule = 0; rule < MAX_RULES && baseline >= MIN_CHANCE_ERRORS; rule++) {
    const options = tests.flatMap(({ input, test }) => {
      const taken = rows.filter(test)
      const wrong = countErrors(labels, taken)
      if (taken.length < MIN_RULE_ROWS || wrong > (1 - MIN_PURITY) * taken.length) return []
      const left = rows.filter((row) => !test(row))
      return [{ input, wrong, left, errors: wrong + countErrors(labels, left) }]
    })
    const [best] = options.sort(
      (one, other) => one.errors - other.errors || one.left.length - other.left.length,
    )
    if (!best) break
    used.add(best.input)
    if (mistakes + best.errors <= MAX_RULE_ERROR * baseline) return [...used]
    mistakes += best.wrong
    rows = best.left
  }
  return []
}

function listTests({ values }: Input): ((row: number) => boolean)[] {
  const [usual = []] = [...Map.groupBy(values, (value) => value).values()].sort(
    (one, other) => other.length - one.length,
  )
  if (usual.length < values.length / ROWS_PER_USUAL) return []
  const isUsual = (row: number): boolean => values[row] === usual[0] || Object.is(values[row], usual[0])
  return [isUsual, (row) => !isUsual(row)]
}

/** A sum is linear in the columns, and a product or ratio in their logarithms. */
function findFormula({ inputs, labels }: Examples): Input[] {
  for (const transform of [(value: number) => value, Math.log]) {
    const target = center(labels.map(transform))
    const terms = new Map(
      inputs.flatMap((input) => {
        const values = center(input.values.map(transform))
        return input.hasClasses || !values.every(Number.isFinite) ? [] : [[input, values] as const]
      }),
    )
    const fits = (some: readonly Input[]): boolean =>
      selectTerms(target, new Map(some.map((input) => [input, terms.get(input) ?? []]))).length > 0
    const chosen = selectTerms(target, terms)
    // An early choice can become superfluous.
    if (chosen.length > 0)
      return chosen.reduce((kept, input) => {
        const others = kept.filter((other) => other !== input)
        return fits(others) ? others : kept
      }, chosen)
  }
  return []
}

/** Forward selection by least squares. Returns nothing unless the terms explain the target. */
function selectTerms(target: readonly number[], terms: ReadonlyMap<Input, readonly number[]>): Input[] {
  const chosen: Input[] = []
  let residual = target
  let open = [...terms]
  while (chosen.length < MAX_TERMS) {
    const gains = open.map(([, values]) => dot(values, residual) ** 2 / dot(values, values) || 0)
    const [best] = open.splice(gains.indexOf(Math.max(...gains)), 1)
    if (!best) break
    const [input, direction] = best
    const remove = (values: readonly number[]): number[] => {
      const factor = dot(values, direction) / dot(direction, direction)
      return values.map((value, at) => value - factor * (direction[at] as number))
    }
    chosen.push(input)
    residual = remove(residual)
    if (dot(residual, residual) < MAX_RESIDUAL * dot(target, target)) return chosen
    open = open.map(([other, values]) => [other, remove(values)])
  }
  return []
}

function center(values: readonly number[]): number[] {
  const mean = sum(values) / values.length
  return values.map((value) => value - mean)
}

function dot(one: readonly number[], other: readonly number[]): number {
  let total = 0
  for (let at = 0; at < one.length; at++) total += (one[at] as number) * (other[at] as number)
  return total
}
