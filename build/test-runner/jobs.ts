// Runs the set-up scripts and the checks from one queue. A check is a make target, and counts as one test.
import { availableParallelism } from 'node:os'
import { runCommand } from './command.ts'
import { type Part, title } from './report.ts'
import { EMPTY_TALLY, ONE_FAILURE } from './tally.ts'

export interface Job {
  readonly stage: 'set-up' | 'checks'
  readonly argv: readonly string[]
}

/** Without a conda client, a set-up script builds Kubernetes. */
const LIMIT_MINUTES = { 'set-up': 45, checks: 30 }

/** Runs one job more than there are processors, because set-up scripts wait for downloads. */
export async function runJobs(jobs: readonly Job[]): Promise<Part[]> {
  const queue = [...jobs]
  const parts: Part[] = []
  const work = async (): Promise<void> => {
    for (let job = queue.shift(); job !== undefined; job = queue.shift()) parts.push(await runJob(job))
  }
  await Promise.all(Array.from({ length: availableParallelism() + 1 }, work))
  return parts
}

async function runJob({ stage, argv }: Job): Promise<Part> {
  const name = argv.join(' ').slice(0, 100)
  const startMs = performance.now()
  const chunks: Buffer[] = []
  const onOutput = (text: Buffer): void => {
    chunks.push(text)
    // A set-up script can take minutes, so its progress is shown at once.
    if (stage === 'set-up') process.stdout.write(text)
  }
  const { code, processorSeconds } = await runCommand(argv, { limitMinutes: LIMIT_MINUTES[stage], onOutput })
  const output = Buffer.concat(chunks).toString()
  if (stage === 'checks') process.stdout.write(`${title(name)}${output}${code === 0 ? 'passed' : 'FAILED'}\n`)
  const part = { stage, name, seconds: (performance.now() - startMs) / 1000, processorSeconds }
  if (code === 0) return { ...part, tally: { ...EMPTY_TALLY, passed: stage === 'checks' ? 1 : 0 } }
  const reason = output.trim().split('\n').slice(-12).join('\n')
  return { ...part, tally: ONE_FAILURE, failures: [{ test: name, reason }] }
}
