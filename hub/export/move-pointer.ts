// Writes the signed pointer, always after the version that it names. Its sequence number exceeds the clock, the
// destination's valid pointer and the hub's record, so it grows as long as any one of the three is intact.
import type { KeyObject } from 'node:crypto'
import { listTrustedKeys } from '../models/signing-keys.ts'
import { EnvelopeError } from '#federation/artifact/dsse.ts'
import { type ModelPointer, signPointer, verifyPointer } from '#federation/artifact/pointer.ts'
import {
  type Destination,
  type ExportedVersion,
  ExportError,
  type PointerOptions,
  type StoredPointer,
} from './exported-version.ts'

const MAX_ATTEMPTS = 3

export async function movePointer(
  destination: Destination,
  exported: ExportedVersion,
  options: PointerOptions & { readonly now: () => number },
): Promise<number> {
  const { signingKey, lastSequence, now } = options
  const { namespace, name, version, manifest, model } = exported
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const stored = await destination.readPointer()
    const current = stored && verifyOwn(stored, exported, listTrustedKeys(options))
    if (current && isSettled(current, exported, options)) return Math.max(current.sequence, lastSequence)
    if (current && current.version > version) assertInLineage(current, options)
    await destination.putVersion(exported)
    const sequence = Math.max(Math.floor(now()), (current?.sequence ?? 0) + 1, lastSequence + 1)
    const created = new Date(now()).toISOString()
    const envelope = signPointer({ namespace, name, sequence, version, manifest, model, created }, signingKey)
    if (await destination.writePointer(envelope, stored)) return sequence
  }
  const remedy = 'give each installation its own storageUri'
  throw new ExportError('PublishFailed', `another writer keeps changing the pointer: ${remedy}`)
}

function isSettled(current: ModelPointer, exported: ExportedVersion, options: PointerOptions): boolean {
  if (current.version > exported.version && !options.mayLower) return true
  // Readers that saw the last pointer would reject an earlier one, as a restored bucket has it.
  return current.manifest.digest === exported.manifest.digest && current.sequence >= options.lastSequence
}

/** A recreated EdgeModel starts at version 1 again. That must not take the trained model away from the readers. */
function assertInLineage({ version, model }: ModelPointer, { lineage }: PointerOptions): void {
  if (!lineage || lineage.some((each) => each.version === version && each.digest === model.digest)) return
  const problem = `the pointer names version ${version}, which this EdgeModel does not have`
  const remedy = 'delete the pointer to move its readers back, or change the storageUri'
  throw new ExportError('VersionTaken', `${problem}: ${remedy}`)
}

/** Ignores a pointer that is damaged, of another model, or signed with a retired or foreign key. */
function verifyOwn(
  { envelope }: StoredPointer,
  { namespace, name }: ExportedVersion,
  keys: readonly KeyObject[],
): ModelPointer | undefined {
  try {
    const pointer = verifyPointer(envelope, keys)
    return pointer.namespace === namespace && pointer.name === name ? pointer : undefined
  } catch (error) {
    if (error instanceof EnvelopeError) return undefined
    throw error
  }
}
