// Signed pointers to the versions of published-models.ts.
import type { KeyObject } from 'node:crypto'

import { signPointer } from '#federation/artifact/pointer.ts'

import { KEYS, type Published } from './published-models.ts'

export function pointTo(
  { manifest, wanted }: Published,
  sequence: number,
  key: KeyObject = KEYS.privateKey,
): Buffer {
  const { namespace, name, version, model, created } = manifest
  return signPointer({ namespace, name, version, model, created, sequence, manifest: wanted.manifest }, key)
}
