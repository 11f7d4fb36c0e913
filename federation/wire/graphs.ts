// The files of a compiled model, for all who pass them on without reading them.
import type { Blob, CompiledGraphs } from './generated/tributary.ts'

/** Only those that the campaign has, by their fields. */
export function presentGraphs(graphs: CompiledGraphs | undefined): Record<string, Blob> {
  const fields: Record<string, Blob | undefined> = { ...graphs }
  return Object.fromEntries(Object.entries(fields).flatMap(([field, blob]) => (blob ? [[field, blob]] : [])))
}
