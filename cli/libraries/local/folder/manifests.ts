/* Reads manifest files and validates them as the API server would. Objects of other API groups are not validated. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { trainingWarnings } from '#crds/federated-round/training.ts'
import { untilWarnings } from '#crds/federated-round/until.ts'
import { isTributaryManifest, validate } from '#crds/validation/validate.ts'
import {
  type LocatedManifest,
  ManifestSyntaxError,
  MAX_MANIFEST_BYTES,
  readLocatedManifests,
} from '#crds/validation/read.ts'
import type { FieldError, Fields } from '#crds/validation/schema.ts'
import { profileWarnings } from '#crds/device-profile/warnings.ts'
import { readBounded, withFileErrors } from '#util/files/bounded.ts'
import { getErrorMessage } from '#util/errors.ts'
import { suggestNames } from '#util/text/close-matches.ts'
import { InvalidFolderError } from './errors.ts'
import { formatFinding, formatKindAndName, locate, withSource } from './finding.ts'

/** Configures the virtual devices of a simulation. Not a manifest. */
export const FLEET_FILE = 'fleet.yaml'
/** Lists the folder's own programs. Not a manifest. */
export const RUN_FILE = 'tributary-run.yaml'
export const MANIFESTS_DIR = 'manifests'
export const DATA_DIR = 'data'

export interface ValidatedFile {
  readonly errors: readonly string[]
  /** One message per setting that is valid but cannot work. */
  readonly warnings: readonly string[]
  /** Valid Tributary objects, with defaults applied. */
  readonly valid: readonly Fields[]
  /** Objects of other API groups, unchanged. */
  readonly others: readonly Fields[]
}

/** Finds a campaign folder's manifest files, and the directory that contains them. Throws if there are none. */
export async function findManifests(folder: string): Promise<{ place: string; files: string[] }> {
  const list = (dir: string): Promise<string[]> => withFileErrors(dir, 'read', () => readdir(dir))
  const place = (await list(folder)).includes(MANIFESTS_DIR) ? join(folder, MANIFESTS_DIR) : folder
  const names = (await list(place)).filter(
    (name) => /\.(ya?ml|json)$/.test(name) && name !== FLEET_FILE && name !== RUN_FILE,
  )
  if (names.length === 0) throw new InvalidFolderError([`${place}: no manifests found; expected .yaml files`])
  return { place, files: names.sort().map((name) => join(place, name)) }
}

/** Throws if the file cannot be read. */
export async function readAndValidate(file: string): Promise<ValidatedFile> {
  return validateFile(file, await readBounded(file, MAX_MANIFEST_BYTES))
}

export function validateFile(file: string, bytes: Uint8Array): ValidatedFile {
  let manifests: LocatedManifest[]
  try {
    manifests = readLocatedManifests(bytes)
  } catch (error) {
    const line = error instanceof ManifestSyntaxError && { line: error.line }
    const errors = [formatFinding({ file, ...line, message: getErrorMessage(error) })]
    return { errors, warnings: [], valid: [], others: [] }
  }
  const results = manifests
    .filter(({ object }) => isTributaryManifest(object))
    .map(({ object: manifest, findLine }) => {
      const { object, details } = validate(manifest)
      return { object: withSource(object, { file, findLine, written: manifest }), details }
    })
  const valid = results.filter(({ details }) => details.length === 0).map(({ object }) => object)
  return {
    errors: results.flatMap(({ object, details }) =>
      details.map((error) => formatFinding(locate(object, error.path, error.text + advise(error)))),
    ),
    warnings: valid.flatMap((object) =>
      getWarnings(object).map((text) => formatWarning({ file, object }, text)),
    ),
    valid,
    others: manifests
      .filter(({ object }) => !isTributaryManifest(object))
      .map(({ object, findLine }) => withSource(object, { file, findLine })),
  }
}

/** The API server's messages name no remedy. */
function advise({ path, hasTooManyItems, unknown }: FieldError): string {
  if (unknown) return suggestNames(unknown.name, unknown.choices)
  return hasTooManyItems && path.endsWith('.labelColumns')
    ? '; store the labels as an array, whose name stands for all its elements'
    : ''
}

function getWarnings({ kind, spec }: Fields): string[] {
  if (kind === 'FederatedRound' && spec) {
    const { until, trainer, training } = spec as FederatedRoundSpec
    return [
      ...(until ? untilWarnings(until, trainer?.container?.metrics) : []),
      ...trainingWarnings(training),
    ]
  }
  return kind === 'DeviceProfile' && spec ? profileWarnings(spec as DeviceProfileSpec) : []
}

export function formatWarning({ file, object }: { file: string; object: Fields }, message: string): string {
  return formatFinding({ file, object: formatKindAndName(object), message }, 'warning')
}
