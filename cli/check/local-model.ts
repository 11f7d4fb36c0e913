// Finds the file of a checked EdgeModel. Only a model that is here justifies loading the compiler.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { Fields } from '#crds/validation/schema.ts'
import { type Manifest, readModelSources } from '#local/folder/campaign-folder.ts'
import type { ModelFiles } from '#local/folder/model-files.ts'

/**
 * Returns undefined if the file is missing. `run` explains that case.
 * @param others objects of other API groups, among which may be the model's ConfigMap
 */
export async function findLocalModel(
  manifest: Manifest<EdgeModelSpec>,
  others: readonly Fields[],
  dirs: readonly string[],
): Promise<ModelFiles | undefined> {
  const sources = await readModelSources([manifest], others, dirs).catch(() => undefined)
  const isFound = sources && (sources.configMaps.length > 0 || sources.downloads.size > 0)
  return isFound ? sources : undefined
}
