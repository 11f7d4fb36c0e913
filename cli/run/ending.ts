// The last lines of a run on a terminal: the verdicts, what the run left behind, warnings, and what to do next. Pure.
import { sanitize } from '#insights/sanitize.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { wrap } from '../output/findings.ts'
import { formatVerdict } from '../output/verdict.ts'

/** The rest of 25 lines is for the note about the kept run, and for the next step or the dashboard's address. */
const MAX_LINES = 20
const MAX_FAILED_NODES = 3

export interface Ending {
  /** Why the run failed, and then the affected nodes. */
  readonly failure?: readonly string[]
  /** By campaign. */
  readonly verdicts: ReadonlyMap<string, ShownVerdict>
  readonly facts: readonly string[]
  readonly warnings: readonly string[]
}

export function formatEnding({ failure = [], verdicts, facts, warnings }: Ending, width: number): string[] {
  const wrapText = (text: string): string[] => wrapHard(sanitize(text).trim(), width)
  const [cause, ...nodes] = failure
  // The cause is never cut, because it ends with the remedy.
  const lines = cause === undefined ? [] : wrapText(cause)
  /** Adds the blocks that fit above a last line, and returns the number of the others. */
  const add = (blocks: readonly (readonly string[])[]): number => {
    let skipped = 0
    for (const block of blocks) {
      if (lines.length + block.length < MAX_LINES) lines.push(...block)
      else skipped += 1
    }
    return skipped
  }
  const isNamed = verdicts.size > 1 || cause !== undefined
  const all = [...verdicts].map(([name, verdict]) =>
    formatVerdict(verdict, isNamed ? name : undefined, width),
  )
  const hiddenNodes =
    add(nodes.slice(0, MAX_FAILED_NODES).map(wrapText)) + nodes.slice(MAX_FAILED_NODES).length
  const hiddenTables = add([all.flatMap(({ sentence, table }) => [...sentence, ...table, ''])])
  if (hiddenTables > 0) add(all.map(({ sentence }) => sentence))
  const hiddenFacts = add(facts.map(wrapText))
  const count = add(warnings.map(wrapText))
  if (hiddenNodes + hiddenTables + hiddenFacts + count === 0) return lines
  const subject = ['Some details are', '1 warning is'][count] ?? `${count} warnings are`
  return [...lines, `${subject} not shown; --verbose prints everything.`]
}

/** Also breaks a long path, so that the lines can be counted. */
function wrapHard(text: string, width: number): string[] {
  return wrap(text, width).flatMap((line) => line.match(new RegExp(`.{1,${width}}`, 'gu')) ?? [])
}

export function formatNextStep(state: 'Failed' | 'Serving' | 'Kept' | 'NotKept', folder: string): string {
  const run = (...words: string[]): string => sanitize(formatCommand(['tributary', ...words, folder]))
  return {
    Failed: `Next: fix the cause above, then: ${run('check', '--strict')}`,
    Serving: 'Next: send requests (docs/guides/predictions.md), or stop with Ctrl-C.',
    Kept: `Next: see the curves with: ${run('dashboard', '--folder')}`,
    NotKept: `Next: get predictions with: ${run('run', '--serve')}`,
  }[state]
}
