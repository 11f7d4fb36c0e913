// A compiler for tests that all use the same model.
import { readFile } from 'node:fs/promises'
import type { CompiledTraining, ModelCompiler } from '#federation/coordinator/compiler.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'

/** Caches compiled graphs by training configuration across tests. */
const compiled = new Map<string, Promise<CompiledTraining>>()

export function startCompiler(own: string): ModelCompiler {
  const compiler = startTestCompiler({ folder: own })
  return {
    ...compiler,
    compile: async (model, settings, signal) => {
      const known =
        compiled.get(settings.configuration) ?? loadIntoMemory(compiler.compile(model, settings, signal))
      compiled.set(settings.configuration, known)
      return known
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
