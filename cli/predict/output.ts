// The destination of the predictions. A file appears only when it is complete, and never replaces an input.
import { rmSync } from 'node:fs'
import { open, realpath, rename, stat } from 'node:fs/promises'
import { basename, dirname, join, sep } from 'node:path'
import { withFileErrors } from '#util/files/bounded.ts'
import { tryPrint } from '../output/print.ts'

/** Resolves to false if nobody reads the output any more. */
export type Write = (text: string) => Promise<boolean>

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

export async function withOutput<Result>(
  out: string | undefined,
  inputs: readonly string[],
  work: (write: Write) => Promise<Result>,
): Promise<Result> {
  if (out === undefined) return await work(tryPrint)
  const target = await resolveTarget(out, inputs)
  const temporary = join(dirname(target), `.${basename(target)}.${process.pid}.writing`)
  const guard = <Value>(step: () => Promise<Value>) => withFileErrors(out, 'write', step)
  const remove = (): void => rmSync(temporary, { force: true })
  const interrupt = (signal: NodeJS.Signals): void => {
    remove()
    process.kill(process.pid, signal)
  }
  await using file = await guard(() => open(temporary, 'w'))
  for (const signal of SIGNALS) process.once(signal, interrupt)
  try {
    const result = await work((text) => guard(() => file.appendFile(text)).then(() => true))
    await guard(() => file.sync().then(() => rename(temporary, target)))
    return result
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt)
    remove()
  }
}

async function resolveTarget(out: string, inputs: readonly string[]): Promise<string> {
  const existing = await stat(out).catch(() => undefined)
  if (existing && !existing.isFile())
    throw new Error(`--out ${out}: it is not a regular file; name a file, or omit the flag`)
  const target = await withFileErrors(out, 'write', async () =>
    existing ? await realpath(out) : join(await realpath(dirname(out)), basename(out)),
  )
  for (const input of inputs) {
    const real = await realpath(input)
    if (target === real || target.startsWith(join(real, sep)))
      throw new Error(
        `--out ${out}: it is ${target === real ? '' : 'inside '}the input ${input}; write to another place`,
      )
  }
  return target
}
