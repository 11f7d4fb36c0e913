// Runs a release's command. Records whether it succeeded, the files it wrote and its parsed output.
import { mkdir, mkdtempDisposable, readdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

import { CommandError, run } from '#build/common/run.ts'
import { COMPILE_CACHE_ENV, resolveEntry } from '#util/process/testing/bundles.ts'

import type { CommandCase } from '../corpus/cases.ts'
import { COMMAND_FILES } from '../corpus/commands.ts'
import { type Outcome, accepted, rejected } from '../outcome.ts'

const TIMEOUT_MS = 600_000
/** Matches a flag, or a command name at the start of a line of help text. */
const LISTED = /--[a-z-]+|(?<=^ {2})[a-z][a-z-]+/gm

export async function observeCommand(sources: string, { line, prints }: CommandCase): Promise<Outcome> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-command-'))
  for (const [name, content = ''] of Object.entries(COMMAND_FILES)) {
    await mkdir(dirname(join(folder.path, name)), { recursive: true })
    await writeFile(join(folder.path, name), content)
  }
  const before = new Set(await readdir(folder.path, { recursive: true }))
  const [entry = '', ...args] = line.split(' ')
  const source = join(sources, entry)
  // The test bundles start faster than the sources, but lack the examples that `new` copies.
  const program = args[0] === 'new' ? source : fileURLToPath(resolveEntry(pathToFileURL(source)))
  const options = { cwd: folder.path, environment: COMPILE_CACHE_ENV, timeoutMs: TIMEOUT_MS }
  try {
    const output = await run(process.execPath, [program, ...args], options)
    const written = (await readdir(folder.path, { recursive: true })).filter((name) => !before.has(name))
    return accepted({ files: asSet(written), ...(prints && { output: parseOutput(output, prints) }) })
  } catch (error) {
    if (error instanceof CommandError && error.exitCode !== null) return rejected(error.message)
    throw error
  }
}

function parseOutput(output: string, prints: NonNullable<CommandCase['prints']>): unknown {
  if (prints === 'help') return asSet(output.match(LISTED) ?? [])
  if (prints === 'csv') return output.trimEnd().split('\n')
  return JSON.parse(output, (_, value: unknown) =>
    typeof value === 'string' && value.includes(' ') ? '(a sentence)' : value,
  )
}

/** Returns the names as object keys, because findRegressions allows new fields but not new array elements. */
function asSet(names: readonly string[]): Record<string, true> {
  return Object.fromEntries(names.toSorted().map((name) => [name, true]))
}
