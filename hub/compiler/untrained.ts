// The job that finds what no training has set in an admitted file.
import { readFile, stat } from 'node:fs/promises'
import { hasGeneratedWeights, MAX_GENERATED_BYTES } from '#training/data/generated-weights.ts'
import { hasOnlyPlaceholders } from '#training/data/imported-scales.ts'
import { getDataNeedingSurvey } from '#training/data/learned-scales.ts'

/** `data` says which scales the EdgeModel wants learned. The file alone cannot tell them from Fixed ones. */
export async function inspect({ model, data }: { model: string; data: string }): Promise<string[]> {
  if (getDataNeedingSurvey(data) === undefined && (await stat(model)).size > MAX_GENERATED_BYTES) return []
  const bytes = await readFile(model)
  return [
    ...(hasGeneratedWeights(bytes) ? ['Weights'] : []),
    ...(hasOnlyPlaceholders(bytes, data) ? ['Scales'] : []),
  ]
}
