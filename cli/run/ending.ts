// The last lines of a run on a terminal: the verdicts, what the run left behind, warnings, and what to do next. Pure.
import { sanitize } from '#insights/sanitize.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { truncate } from '#lib/text/shorten.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { wrap } from '../output/findings.ts'
import { formatVerdict } from '../output/verdict.ts'

/** The rest of 25 lines is for the note about the kept run, and for the next step or the dashboard's address. */
const MAX_LINES = 20
const MAX_LINES_PER_WARNING = 6

export interface Ending {
  /** By campaign. */
  readonly verdicts: ReadonlyMap<string, ShownVerdict>
  readonly facts: readonly string[]
  readonly warnings: readonly string[]
}

export function formatEnding({ verdicts, facts, warnings }: Ending, width: number): string[] {
  const wrapText = (text: string): string[] => wrapHard(sanitize(text).trim(), width)
  const all = [...verdicts].map(([name, verdict]) =>
    formatVerdict(verdict, verdicts.size > 1 ? name : undefined, width),
  )
  const tables = all.flatMap(({ sentence, table }) => [...sentence, ...table, ''])
  const sentences = all.flatMap(({ sentence }) => sentence)
  // One line is reserved for the count of what is not shown.
  const room = MAX_LINES - 1
  const hasTables = tables.length <= room
  const lines = hasTables ? tables : [...sentences.slice(0, room - 1), '']
  const addWhileRoom = (texts: readonly string[][]): number => {
    const count = texts.findIndex((_, index) => lines.length + texts.slice(0, index + 1).flat().length > room)
    const shown = count < 0 ? texts : texts.slice(0, count)
    lines.push(...shown.flat())
    return texts.length - shown.length
  }
  const hiddenFacts = addWhileRoom(facts.map(wrapText))
  const shorten = (warning: string): string => truncate(warning, MAX_LINES_PER_WARNING * (width - 10))
  const hidden = addWhileRoom(warnings.slice(0, room).map((warning) => wrapText(shorten(warning))))
  const count = hidden + Math.max(0, warnings.length - room)
  const isCut = !hasTables || hiddenFacts > 0 || warnings.some((warning) => shorten(warning) !== warning)
  if (count > 0)
    return [
      ...lines,
      `${count} ${count === 1 ? 'warning is' : 'warnings are'} not shown; --verbose prints everything.`,
    ]
  return isCut ? [...lines, 'Some details are not shown; --verbose prints everything.'] : lines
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
