// What the data cannot tell. On a terminal, `init` asks; elsewhere it fails and names the flag.
import { createInterface } from 'node:readline/promises'
import { sanitize } from '#insights/sanitize.ts'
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

/** Repeats `work` with one more flag for each question that it throws, or that its proposal has answered with a guess. */
export async function withAnswers<Result extends { readonly proposal: Proposal }>(
  flags: InitFlags,
  ask: Ask | undefined,
  work: (flags: InitFlags) => Promise<Result>,
): Promise<Result> {
  const result = await work(flags).catch((error: unknown) => {
    if (error instanceof Question && ask) return error
    throw error
  })
  const open =
    result instanceof Question
      ? { text: result.question, flag: result.flag }
      : result.proposal.decisions.flatMap((each) => (each.kind === 'warning' ? (each.question ?? []) : []))[0]
  const answer = open && (await ask?.(open.text))?.trim()
  if (open && answer) return await withAnswers({ ...flags, ...toFlag(open.flag, answer) }, ask, work)
  if (result instanceof Question) throw result
  return result
}

function toFlag(flag: Question['flag'], answer: string): Partial<InitFlags> {
  if (flag === 'label' || flag === 'group') return { [flag]: answer }
  if (flag === 'nodes') return /^\d+$/.test(answer) ? { nodes: parseCount(answer) } : { splitBy: answer }
  const task = TASKS.find((name) => name.startsWith(answer.toLowerCase()))
  return task ? { task } : {}
}

/** The end of the input is an empty answer. */
export async function askOnTerminal(question: string): Promise<string> {
  using terminal = createInterface({ input: process.stdin, output: process.stderr })
  return await terminal.question(`${sanitize(question)} `).catch(() => '')
}
