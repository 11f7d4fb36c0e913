// All statistics that metrics can ask for, and the vectors that describe a node's evaluation.
import type { Statistic } from '../../wire/generated/tributary.ts'
import { type Pooled, type StatisticName, type Target, TARGET_KINDS } from '../metric.ts'
import { classes } from './classes.ts'
import { expectedCases } from './expected-cases.ts'
import { errors, outputs } from './numbers.ts'
import { scores } from './scores.ts'
import { increment, type Pool, readDense, type StatisticKind, toDense, type Vectors } from './statistic.ts'

export const STATISTICS: { [Name in StatisticName]: StatisticKind<NonNullable<Pooled[Name]>> } = {
  classes,
  scores,
  expectedCases,
  errors,
  outputs,
}

/** Prefix of the vectors that describe the no-change forecast instead of the model. */
export const NO_CHANGE = 'noChange.'

const MAX_TARGET_SIZE = 2 ** 28

export function encodeTarget({ kind, size, isMask, ignores }: Target): Statistic {
  return toDense([TARGET_KINDS.indexOf(kind), size, Number(isMask), Number(ignores)])
}

export function decodeTarget(vectors: Vectors): Target | undefined {
  const [index = -1, size = -1, isMask, ignores] = readDense(vectors['target'])
  const kind = TARGET_KINDS[index]
  if (!kind || !Number.isInteger(size) || size < 0 || size > MAX_TARGET_SIZE) return undefined
  return { kind, size, isMask: isMask === 1, ignores: ignores === 1 }
}

/** If labels are ignored: the samples, each counted with the share of its labels that count. */
export function readWeight(vectors: Vectors): number | undefined {
  return readDense(vectors['weight'])[0]
}

export function selectNoChange(vectors: Vectors): Vectors {
  const entries = Object.entries(vectors).filter(([name]) => name.startsWith(NO_CHANGE))
  return Object.fromEntries(entries.map(([name, vector]) => [name.slice(NO_CHANGE.length), vector]))
}

/** Sums each statistic over the nodes that sent it. */
export class StatisticsPool implements Pool<Pooled> {
  /** Number of nodes that sent each statistic. */
  readonly senders = new Map<string, number>()
  readonly #target: Target
  readonly #pools = new Map<string, Pool<Pooled[StatisticName]>>()

  constructor(target: Target) {
    this.#target = target
  }

  add(vectors: Vectors): this {
    for (const [name, kind] of Object.entries(STATISTICS)) {
      if (!(kind.marker in vectors)) continue
      const pool = this.#pools.get(name) ?? kind.createPool(this.#target)
      pool.add(vectors)
      this.#pools.set(name, pool)
      increment(this.senders, name)
    }
    return this
  }

  finish(): Pooled {
    return {
      ...Object.fromEntries([...this.#pools].map(([name, pool]) => [name, pool.finish()])),
      target: this.#target,
    }
  }
}
