/* Reads manifest files and validates them as the API server would. Objects of other API groups are not validated. */
import type { DeviceProfileSpec } from '#crds/device-profile.ts'
import { isOurs, judge } from '#crds/judge/judge.ts'
import { MOST_MANIFEST_BYTES, readManifests } from '#crds/judge/read.ts'
import type { Fields } from '#crds/judge/schema.ts'
import { profileWarnings } from '#crds/profile-warnings.ts'
import { readBounded } from '#federation/files.ts'
import { printable } from './printable.ts'

export interface JudgedFile {
  /** One message per validation error. */
  readonly lines: readonly string[]
  /** One message per setting that is valid but cannot work. */
  readonly warnings: readonly string[]
  /** Valid Tributary objects, with defaults applied. */
  readonly right: readonly Fields[]
  /** Objects of other API groups, unchanged. */
  readonly others: readonly Fields[]
}

/** Throws if the file cannot be read. */
export async function readJudged(file: string): Promise<JudgedFile> {
  const bytes = await readBounded(file, MOST_MANIFEST_BYTES)
  let objects: Fields[]
  try {
    objects = readManifests(bytes)
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    return { lines: [printable(`${file}: ${why}`)], warnings: [], right: [], others: [] }
  }
  const judged = objects.filter(isOurs).map((manifest) => judge(manifest))
  const right = judged.filter(({ refusals }) => refusals.length === 0).map(({ object }) => object)
  return {
    lines: judged.flatMap(({ object, refusals }) =>
      refusals.map((refusal) => printable(`${file}: ${titleOf(object)}: ${refusal}`)),
    ),
    warnings: right.flatMap((object) =>
      warningsOf(object).map((warning) => printable(`${file}: ${titleOf(object)}: warning: ${warning}`)),
    ),
    right,
    others: objects.filter((object) => !isOurs(object)),
  }
}

function warningsOf({ kind, spec }: Fields): string[] {
  return kind === 'DeviceProfile' && spec ? profileWarnings(spec as DeviceProfileSpec) : []
}

/** Formats the object's kind and, if it has one, its name. */
export function titleOf({ kind, metadata }: Fields): string {
  const { name } = (metadata ?? {}) as Fields
  return `${String(kind)}${typeof name === 'string' ? ` ${JSON.stringify(name)}` : ''}`
}
