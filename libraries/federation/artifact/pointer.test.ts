import { generateKeyPairSync } from 'node:crypto'
import { expect, it } from 'vitest'
import { signEnvelope } from './dsse.ts'
import { MANIFEST_PAYLOAD_TYPE } from './manifest.ts'
import { POINTER_PAYLOAD_TYPE, signPointer, verifyPointer } from './pointer.ts'

const { privateKey, publicKey } = generateKeyPairSync('ed25519')
const FILE = { digest: `sha256:${'0'.repeat(64)}`, size: 1 }
const POINTER = {
  formatVersion: 1,
  namespace: 'city',
  name: 'digits',
  sequence: 1_700_000_000_000,
  version: 3,
  manifest: FILE,
  model: FILE,
  created: '2023-11-14T22:13:20.000Z',
}

const sign = (changes: object, type = POINTER_PAYLOAD_TYPE): Buffer =>
  signEnvelope(type, Buffer.from(JSON.stringify({ ...POINTER, ...changes })), privateKey)

it('verifies a signed pointer, and ignores fields that a later release adds', () => {
  expect(verifyPointer(signPointer(POINTER, privateKey), [publicKey])).toEqual(POINTER)
  expect(verifyPointer(sign({ later: true }), [publicKey])).toEqual(POINTER)
})

it.each([
  ['no signature', signPointer(POINTER, generateKeyPairSync('ed25519').privateKey)],
  ['payloadType', sign({}, MANIFEST_PAYLOAD_TYPE)],
  ['formatVersion: is not 1: upgrade', sign({ formatVersion: 2 })],
  ['malformed: sequence', sign({ sequence: 2 ** 53 })],
])('rejects a pointer with the error "%s"', (message, envelope) => {
  expect(() => verifyPointer(envelope, [publicKey])).toThrow(message)
})
