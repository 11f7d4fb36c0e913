// `tributary check` prints validation errors and a summary. It also warns if a valid manifest cannot work.
import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { API_VERSION } from '#crds/common/names.ts'
import { KINDS } from '#crds/definition.ts'
import { parseConfigMapUri, type EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { Fields } from '#crds/validation/schema.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { findManifests, formatKindAndName, MANIFESTS_DIR, readAndValidate } from '#local/folder/manifests.ts'

const SKIPPED_WARNING = `warning: skipped because of its API group; did you mean apiVersion: ${API_VERSION}?`

/** Each path is a manifest file or a campaign folder. */
export async function checkFiles(paths: string[], { json = false }: { json?: boolean }): Promise<void> {
  const result = { valid: 0, skipped: 0, errors: [] as string[], warnings: [] as string[] }
  for (const file of (await Promise.all(paths.map(listFiles))).flat()) {
    const { valid, others, errors, ...checked } = await readAndValidate(file)
    const warnings = others
      .filter((object) => KINDS.some(({ kind }) => kind === object['kind']))
      .map((object) => escapeControlChars(`${file}: ${formatKindAndName(object)}: ${SKIPPED_WARNING}`))
      .concat(checked.warnings, ...(await Promise.all(valid.map((object) => checkModelSize(file, object)))))
    result.valid += valid.length
    result.skipped += others.length
    result.errors = result.errors.concat(errors)
    result.warnings = result.warnings.concat(warnings)
    if (errors.length > 0) process.exitCode = 2
    if (!json) for (const line of [...errors, ...warnings]) process.stdout.write(`${line}\n`)
  }
  const summary = `${result.valid} valid, ${result.skipped} skipped (other API groups)`
  process.stdout.write(`${json ? JSON.stringify(result) : summary}\n`)
}

async function listFiles(path: string): Promise<readonly string[]> {
  return existsSync(path) && statSync(path).isDirectory() ? (await findManifests(path)).files : [path]
}

/** Warns if the model file that a local run would use does not fit into the EdgeModel's ConfigMap. */
async function checkModelSize(file: string, object: Fields): Promise<string[]> {
  if (object['kind'] !== 'EdgeModel') return []
  const source = parseConfigMapUri((object['spec'] as EdgeModelSpec).source.storageUri)
  const dir = dirname(file)
  const dirs = basename(dir) === MANIFESTS_DIR ? [dir, dirname(dir)] : [dir]
  const model = source && dirs.map((place) => join(place, source.key)).find(existsSync)
  if (model === undefined) return []
  const warning = await (await import('#local/folder/model-files.ts')).describeOversizedModel(model)
  return warning ? [escapeControlChars(`${file}: ${formatKindAndName(object)}: warning: ${warning}`)] : []
}
