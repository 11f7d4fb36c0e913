// Lists a compiled model's blobs, for code that forwards them without parsing them.
import type { Blob, CompiledGraphs } from './generated/tributary.ts'

/** Returns the blobs that are set, keyed by field name. */
export function listGraphBlobs(graphs: CompiledGraphs | undefined): Record<string, Blob> {
  const fields: Record<string, Blob | undefined> = { ...graphs }
  return Object.fromEntries(Object.entries(fields).flatMap(([field, blob]) => (blob ? [[field, blob]] : [])))
}

/** A container trainer's campaign has no training step and no evaluation graph. */
export function toCompiledGraphs(blobs: Partial<CompiledGraphs>): CompiledGraphs {
  const { manifest, trainingStep, evaluation, ...others } = blobs
  return { manifest, trainingStep, evaluation, ...others }
}
