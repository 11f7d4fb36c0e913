// What the data cannot tell. On a terminal, `init` asks; elsewhere it fails and names the flag.
import { createInterface } from 'node:readline/promises'
import { sanitize } from '#insights/sanitize.ts'
import type { Remark } from './decisions.ts'
import { type InitFlags, parseCount } from './flags.ts'
import { type Proposal, TASKS } from './proposal.ts'

export type Ask = (question: string) => Promise<string>

export class Question extends Error {
  readonly question: string
  readonly flag: 'label' | 'task' | 'nodes' | 'group'

  constructor(question: string, flag: Question['flag'], remedy: string) {
    super(`${question} Pass ${remedy}`)
    this.question = question
    this.flag = flag
  }
}

/**
 * Runs `work`, and asks the user any question that it throws or attaches to a warning. Each answer becomes a flag, with
 * which `work` runs again. An empty answer accepts init's guess, and `kept` records the question so that it is not
 * asked again.
 */
export async function withAnswers<Result extends { readonly proposal: Proposal }>(
  flags: InitFlags,
  ask: Ask | undefined,
  work: (flags: InitFlags) => Promise<Result>,
  kept = new Set<string>(),
): Promise<Result> {
  const result = await work(flags).catch((error: unknown) => {
    if (error instanceof Question && ask) return error
    throw error
  })
  const open: Pick<Remark, 'subject' | 'question'>[] =
    result instanceof Question
      ? [{ subject: '', question: { text: result.question, flag: result.flag } }]
      : result.proposal.decisions.filter((decision) => decision.kind === 'warning')
  for (const { subject, question } of open) {
    if (!ask || !question || kept.has(`${question.flag} ${subject}`)) continue
    const answer = (await ask(question.text)).trim()
    if (answer === '') {
      kept.add(`${question.flag} ${subject}`)
      continue
    }
    const added =
      question.flag === 'role'
        ? toRoleFlag(subject, question.answers, answer, flags)
        : toFlag(question.flag, answer)
    return await withAnswers({ ...flags, ...added }, ask, work, kept)
  }
  if (result instanceof Question) throw result
  return result
}

/** Turns an answer about a column's role into a flag. An invalid answer gives no flag, so the question is repeated. */
function toRoleFlag(
  column: string,
  offered: readonly string[],
  answer: string,
  flags: InitFlags,
): Partial<InitFlags> {
  if ('left out'.startsWith(answer.toLowerCase())) return { ignore: [...(flags.ignore ?? []), column] }
  const role = offered.find((name) => name.startsWith(answer.toLowerCase()))
  if (role === 'category' || role === 'number') return { [role]: [...(flags[role] ?? []), column] }
  return role ? { group: column } : {}
}

function toFlag(flag: Question['flag'], answer: string): Partial<InitFlags> {
  if (flag === 'label' || flag === 'group') return { [flag]: answer }
  if (flag === 'nodes') return /^\d+$/.test(answer) ? { nodes: parseCount(answer) } : { splitBy: answer }
  const task = TASKS.find((name) => name.startsWith(answer.toLowerCase()))
  return task ? { task } : {}
}

/** Returns '' at the end of the input, and also on Ctrl-C unless `onInterrupt` ends the program. */
export async function askOnTerminal(question: string, onInterrupt?: () => void): Promise<string> {
  using terminal = createInterface({ input: process.stdin, output: process.stderr })
  if (onInterrupt) terminal.on('SIGINT', onInterrupt)
  return await terminal.question(`${sanitize(question)} `).catch(() => '')
}
