// The brief output of a run on a terminal: one progress line below everything else, and no details.
import { sanitize } from '#insights/sanitize.ts'
import { truncate } from '#util/text/shorten.ts'

const CLEAR_LINE = '\r\u001B[K'
const DEFAULT_WIDTH = 80

interface Terminal {
  readonly columns?: number
  write(text: string): unknown
}

export class Screen {
  /** The warnings among the details that were not shown. */
  readonly warnings = new Set<string>()
  readonly #terminal: Terminal
  #progress = ''

  constructor(terminal: Terminal) {
    this.#terminal = terminal
  }

  get width(): number {
    const { columns = 0 } = this.#terminal
    return columns > 0 ? columns : DEFAULT_WIDTH
  }

  print(text: string): void {
    this.#terminal.write(this.#progress === '' ? `${text}\n` : `${CLEAR_LINE}${text}\n${this.#progress}`)
  }

  /** An empty text removes the line. */
  showProgress(text: string): void {
    // A line that wraps could not be cleared.
    const line = truncate(sanitize(text), this.width - 1)
    if (line !== this.#progress) this.#terminal.write(CLEAR_LINE + line)
    this.#progress = line
  }
}

export interface RunOutput {
  readonly print: (text: string) => void
  /** Absent if the output is piped, and with --verbose. */
  readonly screen?: Screen | undefined
}

/** Prints text that a screen omits. It keeps `warnings`, which are part of the text, for the end of the run. */
export function printDetail(
  { print, screen }: RunOutput,
  text: string,
  warnings: readonly string[] = [],
): void {
  if (!screen) print(text)
  for (const warning of warnings) screen?.warnings.add(warning)
}

export function printWarning(output: RunOutput, text: string): void {
  printDetail(output, `warning: ${text}`, [`warning: ${text}`])
}
