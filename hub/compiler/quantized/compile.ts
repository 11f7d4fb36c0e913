// Adds the graph of the quantized form to a compiled campaign.
import { readFile } from 'node:fs/promises'
import type { CompiledTraining } from '#federation/coordinator/compiler.ts'
import { compileQuantizedForm } from '#training/compiler/evaluation/quantized-form.ts'
import { ModelError, type TrainingManifest } from '#training/index.ts'
import type { WriteOutput } from '../output.ts'

interface Campaign {
  readonly path: string
  readonly manifest: TrainingManifest
  readonly configuration: string
}

/** The float32 model can still be trained and served if its form cannot be evaluated. */
export async function withFormGraph(
  compiled: CompiledTraining,
  { path, manifest, configuration }: Campaign,
  write: WriteOutput,
): Promise<CompiledTraining> {
  const { output } = JSON.parse(configuration) as { output?: string }
  try {
    const { file, memoryBytes, warnings } = await compileQuantizedForm(await readFile(path), manifest, output)
    return {
      ...compiled,
      quantizedForm: await write(file),
      podBytes: (compiled.podBytes ?? 0) + memoryBytes,
      warnings: [...warnings, ...(compiled.warnings ?? [])],
    }
  } catch (error) {
    if (!(error instanceof ModelError)) throw error
    const warning = `nodes cannot evaluate the quantized form: ${error.message}`
    return { ...compiled, warnings: [warning, ...(compiled.warnings ?? [])] }
  }
}
