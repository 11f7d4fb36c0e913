// A compiler for tests that compile the same few models again and again.
import { readFile } from 'node:fs/promises'
import type { CompiledTraining, ModelCompiler } from '#federation/coordinator/compiler.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'
import { computeDigest } from '#util/digest.ts'

/** Test files share a process, so the key must cover the model and all settings. */
const compiled = new Map<string, Promise<CompiledTraining>>()

export function startCompiler(own: string): ModelCompiler {
  const compiler = startTestCompiler({ folder: own })
  return {
    ...compiler,
    compile: async (model, settings, signal) => {
      const key = JSON.stringify([computeDigest(await readFile(model)), settings])
      return compiled.getOrInsertComputed(key, () =>
        loadIntoMemory(compiler.compile(model, settings, signal)),
      )
    },
  }
}

async function loadIntoMemory(compiling: Promise<CompiledTraining>): Promise<CompiledTraining> {
  const { manifest, trainingStep, evaluation, parameters, ...rest } = await compiling
  const bytes = async (made: typeof manifest) => ('path' in made ? await readFile(made.path) : made)
  return {
    ...rest,
    manifest: await bytes(manifest),
    ...(trainingStep && { trainingStep: await bytes(trainingStep) }),
    ...(evaluation && { evaluation: await bytes(evaluation) }),
    parameters: await bytes(parameters),
  }
}
