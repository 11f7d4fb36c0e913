// The real compiler. Its processes start from the operator's bundle if this run has one.
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { resolveEntry } from '#util/process/testing/bundles.ts'
import { type ModelCompilerOptions, startModelCompiler } from '../compiler/compiler.ts'

export const COMPILER_ENTRY = resolveEntry(new URL('../../operator/main.ts', import.meta.url))

export function startTestCompiler(options: ModelCompilerOptions = {}): ModelCompiler {
  return startModelCompiler({ entry: COMPILER_ENTRY, ...options })
}
