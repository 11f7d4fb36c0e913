// The last lines of a run on a terminal: the verdicts, what the run left behind, warnings, and what to do next. Pure.
import { sanitize } from '#insights/sanitize.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { wrap } from '#util/text/wrap.ts'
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
  const forms = listForms(all)
  const room = MAX_LINES - lines.length - facts.flatMap(wrapText).length
  // Warnings displace a verdict's details, but not its table.
  const needed = warnings.flatMap(wrapText).length
  const form = forms.find(({ length }, index) => length < room - (index < forms.length - 1 ? needed : 0))
  const hiddenTables = Number(form !== forms[0])
  add(form ? [form] : all.map(({ sentence }) => sentence))
  const hiddenFacts = add(facts.map(wrapText))
  const count = add(warnings.map(wrapText))
  if (hiddenNodes + hiddenTables + hiddenFacts + count === 0) return lines
  const subject = ['Some details are', '1 warning is'][count] ?? `${count} warnings are`
  return [...lines, `${subject} not shown; --verbose prints everything.`]
}

/** The tables with all their details, and then with fewer and fewer. */
function listForms(verdicts: readonly ReturnType<typeof formatVerdict>[]): string[][] {
  const most = Math.max(0, ...verdicts.map(({ details }) => details.length))
  return Array.from({ length: most + 1 }, (_, dropped) =>
    verdicts.flatMap(({ sentence, table, details }) => [
      ...sentence,
      ...table,
      ...details.slice(0, most - dropped).flat(),
      '',
    ]),
  )
}

/** Also breaks a long path, so that the lines can be counted. */
function wrapHard(text: string, width: number): string[] {
  return wrap(text, width).flatMap((line) => line.match(new RegExp(`.{1,${width}}`, 'gu')) ?? [])
}

/** A command has its own line, so that the line can be pasted. */
export function formatNextStep(state: 'Failed' | 'Serving' | 'Kept' | 'NotKept', folder: string): string {
  const run = (...words: string[]): string => sanitize(formatCommand(['tributary', ...words, folder]))
  return {
    Failed: `Next, fix the cause above, then run:\n  ${run('check', '--strict')}`,
    Serving: 'Next: send requests (docs/guides/predictions.md), or stop with Ctrl-C.',
    Kept: `Next, see the curves with:\n  ${run('dashboard', '--folder')}`,
    NotKept: `Next, get predictions with:\n  ${run('run', '--serve')}`,
  }[state]
}
