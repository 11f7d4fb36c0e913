// The `tributary` command for tests: its bundle if this run has one, and otherwise its source.
import { fileURLToPath } from 'node:url'
import { resolveEntry } from '#util/process/testing/bundles.ts'

export const CLI_ENTRY = resolveEntry(new URL('../main.ts', import.meta.url))
export const CLI_PROGRAM = fileURLToPath(CLI_ENTRY)
