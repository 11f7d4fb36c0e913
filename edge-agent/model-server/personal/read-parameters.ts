// Reads personal parameters and verifies that they belong to a signed version. The file is untrusted, because a pod of
// the campaign's namespace wrote it.
import { constants } from 'node:fs'
import { open } from 'node:fs/promises'

import {
  decodePersonalFile,
  MAX_HEADER_BYTES,
  type PersonalParameters,
} from '#edge-agent/state-dir/personal-file.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { getErrorMessage } from '#util/errors.ts'

import { PersonalError } from './reasons.ts'

export interface PersonalSource {
  readonly path: string
  /** The round in the file's name. */
  readonly round: number
}

/** Adapters and parameters that only the loss uses are not in the version's file. */
const SIZE_FACTOR = 2

export async function readPersonalParameters(
  { path, round }: PersonalSource,
  manifest: ModelVersionManifest,
): Promise<PersonalParameters> {
  let parameters: PersonalParameters
  try {
    parameters = decodePersonalFile(
      await readRegularFile(path, SIZE_FACTOR * manifest.model.size + MAX_HEADER_BYTES),
    )
  } catch (error) {
    throw new PersonalError('ParametersUnreadable', getErrorMessage(error))
  }
  const { digest } = manifest.model
  const bindings = [
    ['model UID', parameters.modelUid, manifest.uid],
    ['campaign', parameters.campaign, manifest.campaign],
    ['round', parameters.round, round],
    ['version digest', parameters.versionDigest ?? digest, digest],
  ] as const
  for (const [field, found, expected] of bindings) {
    if (found !== expected)
      throw new PersonalError('ParametersMismatch', `they are for ${field} ${found}, expected ${expected}`)
  }
  return parameters
}

/** Follows no symbolic link, does not block on a pipe, and ignores bytes that are appended meanwhile. */
async function readRegularFile(path: string, limit: number): Promise<Buffer> {
  await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  const stats = await file.stat()
  if (!stats.isFile()) throw new Error('the file is not a regular file')
  if (stats.size > limit) throw new Error(`the file has ${stats.size} bytes; the limit is ${limit}`)
  const bytes = Buffer.alloc(stats.size)
  for (let filled = 0; filled < bytes.length;) {
    const { bytesRead } = await file.read(bytes, filled, bytes.length - filled, filled)
    if (bytesRead === 0) throw new Error('the file was truncated')
    filled += bytesRead
  }
  return bytes
}
