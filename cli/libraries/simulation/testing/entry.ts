// The entry file of a simulation's threads: the command's bundle if this run has one.
import { resolveEntry } from '#util/process/testing/bundles.ts'

export const THREAD_ENTRY = resolveEntry(new URL('../../../main.ts', import.meta.url))
