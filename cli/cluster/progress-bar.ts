// Shows a transfer's progress on a terminal. Elsewhere it prints only notes, so that logs stay readable.
import { formatMiB } from '#util/text/bytes.ts'

const WIDTH = 24
const CLEAR_LINE = '\r\x1b[K'

interface Output {
  readonly isTTY?: boolean
  readonly columns?: number
  write(text: string): unknown
}

export class ProgressBar implements Disposable {
  readonly #output: Output
  #line = ''

  constructor(output: Output = process.stderr) {
    this.#output = output
  }

  [Symbol.dispose](): void {
    this.show('')
  }

  update(label: string, done: number, total: number, format = formatMiB): void {
    const bar = '='.repeat(Math.floor((WIDTH * done) / total)).padEnd(WIDTH)
    const percent = String(Math.floor((100 * done) / total)).padStart(3)
    this.show(`${label} [${bar}] ${percent}%  ${format(done)} of ${format(total)}`)
  }

  /** Prints a line above the bar. */
  note(message: string): void {
    const line = this.#line
    this.show('')
    this.#output.write(`${message}\n`)
    this.show(line)
  }

  /** Replaces the line. */
  show(line: string): void {
    const { isTTY, columns = 0 } = this.#output
    if (!isTTY || line === this.#line) return
    this.#line = line
    // A line that wraps could not be cleared.
    this.#output.write(CLEAR_LINE + (columns > 0 ? line.slice(0, columns - 1) : line))
  }
}
