// Prints a line when a column of `kubectl get federatedrounds` changes. The line lists the evaluators' score and nodes with problems.
import type { Condition } from '#crds/common/kubernetes.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { describeScores } from '#insights/evaluators.ts'
import { isExclusionReason, isShortageReason } from '#crds/problems/campaign/causes.ts'
import { describeExclusions } from '#insights/participation.ts'
import { sanitize } from '#insights/sanitize.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { getCells, splitMetricName } from './columns.ts'

export type Round = KubeObject & { status?: FederatedRoundStatus | undefined }

const MIN_WIDTH = 12
/** More nodes that are not asked are only counted. */
const MAX_NAMED_EXCLUSIONS = 3
/** This column is omitted because it changes constantly. */
const AGE = 'Age'

export class ProgressPrinter {
  readonly #print: (line: string) => void
  readonly #widths: readonly number[]
  readonly #last = new Map<string, string>()
  readonly #legends = new Map<string, string>()

  constructor(print: (line: string) => void, names: readonly string[]) {
    this.#print = print
    this.#widths = [Math.max(MIN_WIDTH, ...names.map((name) => name.length + 2))]
    const empty = { apiVersion: '', kind: 'FederatedRound', metadata: { name: '' } }
    if (names.length > 0)
      print(this.#formatLine(getProgressCells(empty).map(({ column }) => column.toUpperCase())))
  }

  show(round: Round): void {
    const { status = {} } = round
    const remarks = [...describeScores(status), ...listProblems(status)].map((text) => `  ${sanitize(text)}`)
    const line = this.#formatLine(getProgressCells(round).map(({ text }) => text)) + remarks.join('')
    const { name } = round.metadata
    const { legend } = splitMetricName(getCells(round, 0))
    if (legend !== undefined && this.#legends.get(name) !== legend) {
      this.#print(legend)
      this.#legends.set(name, legend)
    }
    if (this.#last.get(name) !== line) this.#print(line)
    this.#last.set(name, line)
  }

  #formatLine(cells: readonly string[]): string {
    return cells
      .map((cell, column) => `${cell} `.padEnd(this.#widths[column] ?? MIN_WIDTH))
      .join('')
      .trimEnd()
  }
}

export function listProblems(status: FederatedRoundStatus): string[] {
  const { participants = [], conditions = [], phase } = status
  const cause = conditions.find(
    ({ reason }) => reason === 'NotEnoughNodes' || reason === 'WindowInvalid' || isShortageReason(reason),
  )
  const shortage = phase === 'Waiting' ? cause : undefined
  const excluded = participants.filter(({ reason }) => isExclusionReason(reason))
  const areCounted = shortage !== undefined || excluded.length > MAX_NAMED_EXCLUSIONS
  const nodes = participants
    .filter((issue) => !areCounted || !excluded.includes(issue))
    .map(({ node, reason }) => `${node}: ${reason}`)
  if (shortage) return [...nodes, describeShortage(shortage)]
  const counts = areCounted ? describeExclusions(status) : undefined
  return counts ? [...nodes, counts] : nodes
}

const describeShortage = ({ reason, message }: Condition): string =>
  reason === 'NotEnoughNodes'
    ? `${message}; lower completion.minUpdates or add devices`
    : `${reason}: ${message}`

const getProgressCells = (round: Round): ReturnType<typeof getCells> =>
  splitMetricName(getCells(round, 0)).cells.filter(({ column }) => column !== AGE)
