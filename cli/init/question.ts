// What the data cannot tell. On a terminal, `init` asks; elsewhere it fails and names the flag.
import { createInterface } from 'node:readline/promises'
import { sanitize } from '#insights/sanitize.ts'
import { type InitFlags, parseCount } from './flags.ts'
import { TASKS } from './proposal.ts'

export type Ask = (question: string) => Promise<string>

export class Question extends Error {
  readonly question: string
  readonly flag: 'label' | 'task' | 'nodes'

  constructor(question: string, flag: Question['flag'], remedy: string) {
    super(`${question} Pass ${remedy}`)
    this.question = question
    this.flag = flag
  }
}

/** Repeats `work` with one more flag for each question that it throws. */
export async function withAnswers<Result>(
  flags: InitFlags,
  ask: Ask | undefined,
  work: (flags: InitFlags) => Promise<Result>,
): Promise<Result> {
  try {
    return await work(flags)
  } catch (error) {
    if (!(error instanceof Question) || !ask) throw error
    const answer = (await ask(error.question)).trim()
    if (answer === '') throw error
    return await withAnswers({ ...flags, ...toFlag(error.flag, answer) }, ask, work)
  }
}

function toFlag(flag: Question['flag'], answer: string): Partial<InitFlags> {
  if (flag === 'label') return { label: answer }
  if (flag === 'nodes') return /^\d+$/.test(answer) ? { nodes: parseCount(answer) } : { splitBy: answer }
  const task = TASKS.find((name) => name.startsWith(answer.toLowerCase()))
  return task ? { task } : {}
}

/** The end of the input is an empty answer. */
export async function askOnTerminal(question: string): Promise<string> {
  using terminal = createInterface({ input: process.stdin, output: process.stderr })
  return await terminal.question(`${sanitize(question)} `).catch(() => '')
}
