// Judges the data that the nodes could read: whether it fits their pods, and whether it looks like what the user meant.
import { getPodLimit } from '#crds/federated-round/spec-access.ts'
import { BYTES_PER_VALUE } from '#data-readers/table/memory.ts'
import { describeLoss } from '#federation/wire/reports/data-report.ts'
import { formatMemoryLimit, formatMemoryNeed } from '#util/memory-quantity.ts'
import { formatList } from '#util/text/shorten.ts'
import { locate } from '#local/folder/finding.ts'
import { checkMaskingRange } from '#operator/federated-round/masking-range.ts'
import type { Candidate } from '#operator/federated-round/participants/participants.ts'
import { type Sign, Signs } from '#simulation/signs/signs.ts'
import {
  MEMORY_LIMIT_LOW,
  type Round,
  type StartFinding,
  toAdvice,
  toBlocker,
  toUnchecked,
} from './finding.ts'
import type { NodeData } from './read-data.ts'

export interface Judgment {
  /** The number of samples of each node that was read. */
  readonly samples: ReadonlyMap<string, number>
  /** The number of groups of each node that was read, if the data set has groupBy. */
  readonly groups: ReadonlyMap<string, number>
  readonly signs: readonly Sign[]
}

/** Without a Rows guarantee, a node that skips more rows than this fails. */
const MAX_LOST_SHARE = 0.1

export class DataJudge {
  readonly #round: Round
  readonly #podBytes: number
  readonly #signs: Signs
  readonly #onJudged: (judgment: Judgment) => void
  readonly #samples = new Map<string, number>()
  readonly #units: number[] = []
  readonly #groups = new Map<string, number>()
  /** What each node loses of its data, if that is much. */
  readonly #losses = new Map<string, string>()
  /** The memory for the rows of each node whose pod is too small. */
  readonly #tooLarge = new Map<string, number>()

  constructor(
    { round, podBytes = 0 }: { round: Round; podBytes: number | undefined },
    nodes: number,
    onJudged: (judgment: Judgment) => void,
  ) {
    this.#onJudged = onJudged
    this.#round = round
    this.#podBytes = podBytes
    this.#signs = new Signs(nodes)
  }

  add({ node, dataset }: Candidate, { data, rows, ...prepared }: NodeData): void {
    this.#addPrepared(node.name, prepared)
    if (!data) return
    this.#samples.set(node.name, 'divide' in data ? data.getReport().samples : data.rows)
    if ('divide' in data || !rows) return
    if (data.groups) this.#groups.set(node.name, new Set(data.groups).size)
    this.#signs.add({ node: node.name, dataset, rows, samples: data })
    const bytes = BYTES_PER_VALUE * (data.features.length + data.labels.length)
    const limit = getPodLimit(this.#round.spec) ?? Infinity
    // A model that is too large by itself has its own warning, and a site has no pod.
    if (!node.site && this.#podBytes + bytes > limit && (this.#podBytes <= limit || bytes > limit))
      this.#tooLarge.set(node.name, bytes)
  }

  finish(): StartFinding[] {
    const signs = this.#signs.list()
    const advice = signs.map(({ message }) => toAdvice(locate(this.#round, 'spec.dataset', message)))
    const notes = this.#signs.listNotes().map((note): StartFinding => ({
      ...toUnchecked(locate(this.#round, 'spec.dataset', note)),
      onlyAdvice: true,
    }))
    this.#onJudged({ samples: this.#samples, groups: this.#groups, signs })
    return [...this.#judgeMemory(), ...this.#judgeLosses(), ...this.#judgeMaskingRange(), ...advice, ...notes]
  }

  #judgeMaskingRange(): StartFinding[] {
    const largest = this.#units.length === 0 ? undefined : this.#units.reduce((a, b) => Math.max(a, b))
    const message = checkMaskingRange(this.#round.spec, largest)
    return message ? [toAdvice(locate(this.#round, 'spec.privacy.secureAggregation', message))] : []
  }

  #addPrepared(node: string, { units, report }: NodeData): void {
    if (units !== undefined) this.#units.push(units)
    if (!report) return
    const loss = report.samples === 0 ? 'there is no usable sample' : describeLoss(report, MAX_LOST_SHARE)
    if (loss !== undefined) this.#losses.set(node, [loss, ...report.notes.slice(0, 2)].join('; '))
  }

  #judgeLosses(): StartFinding[] {
    const nodes = [...this.#losses.keys()]
    return [...this.#losses].slice(0, 1).map(([node, loss]) => {
      const message = `${formatList(nodes, 3)}: much of the data is not used, which the status of a campaign with rows.samplingRate never shows. On ${node}, ${loss}`
      return toAdvice(locate(this.#round, 'spec.dataset', message))
    })
  }

  #judgeMemory(): StartFinding[] {
    if (this.#tooLarge.size === 0) return []
    const rows = Math.max(...this.#tooLarge.values())
    const need = formatMemoryNeed(this.#podBytes + rows)
    const limit = formatMemoryLimit(getPodLimit(this.#round.spec) ?? 0)
    const message = `${formatList([...this.#tooLarge.keys()], 3)}: on a cluster, a pod needs up to ${need} with the rows of its table, but template.resources.limits.memory is ${limit}; raise it`
    return [{ ...toBlocker(locate(this.#round, 'spec.template', message)), reason: MEMORY_LIMIT_LOW }]
  }
}
