// Prints a line when a column of `kubectl get federatedrounds` changes. The line lists nodes with problems.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { getCells } from './columns.ts'

export type Round = KubeObject & { status?: FederatedRoundStatus | undefined }

const MIN_WIDTH = 12
/** This column is omitted because it changes constantly. */
const AGE = 'Age'

export class ProgressPrinter {
  readonly #print: (line: string) => void
  readonly #widths: readonly number[]
  readonly #last = new Map<string, string>()

  constructor(print: (line: string) => void, names: readonly string[]) {
    this.#print = print
    this.#widths = [Math.max(MIN_WIDTH, ...names.map((name) => name.length + 2))]
    const empty = { apiVersion: '', kind: 'FederatedRound', metadata: { name: '' } }
    if (names.length > 0)
      print(this.#formatLine(getProgressCells(empty).map(({ column }) => column.toUpperCase())))
  }

  show(round: Round): void {
    const problems = (round.status?.participants ?? []).map(({ node, reason }) => `  ${node}: ${reason}`)
    const shortage = round.status?.conditions?.find(({ reason }) => reason === 'NotEnoughNodes')
    if (shortage && round.status?.phase === 'Waiting')
      problems.push(`  ${shortage.message}; lower completion.minUpdates or add devices`)
    const line = this.#formatLine(getProgressCells(round).map(({ text }) => text)) + problems.join('')
    const { name } = round.metadata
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

const getProgressCells = (round: Round): ReturnType<typeof getCells> =>
  getCells(round, 0).filter(({ column }) => column !== AGE)
