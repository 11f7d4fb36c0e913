import { execFile } from 'node:child_process'
import { createHash, createPublicKey, generateKeyPairSync, sign } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import {
  EnvelopeError,
  keyId,
  MAX_ENVELOPE_BYTES,
  preAuthenticationEncoding,
  signEnvelope,
  verifyEnvelope,
} from './dsse.ts'
import { MANIFEST_PAYLOAD_TYPE, signManifest, verifyManifest, type ModelVersionManifest } from './manifest.ts'

const keys = generateKeyPairSync('ed25519')
const others = generateKeyPairSync('ed25519')
const trusted = [keys.publicKey]

const manifest: ModelVersionManifest = {
  namespace: 'city',
  name: 'traffic',
  version: 2,
  model: { digest: `sha256:${'a'.repeat(64)}`, size: 4096 },
  parent: `sha256:${'b'.repeat(64)}`,
  created: '2026-11-23T06:00:00.000Z',
  metrics: { loss: 0.25 },
  participants: 4,
  samples: 1200,
  campaign: 'f0000000-0000-4000-8000-000000000001',
  round: 3,
}

interface EnvelopeJson {
  payloadType: string
  payload: string
  signatures: { keyid?: string; sig: string }[]
}

function modifyEnvelope(envelope: Uint8Array, change: (json: EnvelopeJson) => void): Buffer {
  const json = JSON.parse(Buffer.from(envelope).toString()) as EnvelopeJson
  change(json)
  return Buffer.from(JSON.stringify(json))
}

describe('preAuthenticationEncoding', () => {
  it('matches the DSSE specification', () => {
    // The specification's own example: secure-systems-lab/dsse, protocol.md.
    const encoded = preAuthenticationEncoding('http://example.com/HelloWorld', Buffer.from('hello world'))
    expect(encoded.toString()).toBe('DSSEv1 29 http://example.com/HelloWorld 11 hello world')
  })

  it('counts bytes, not characters', () => {
    expect(preAuthenticationEncoding('é', Buffer.from('ü')).toString()).toBe('DSSEv1 2 é 2 ü')
  })
})

describe('signed version manifests', () => {
  it('round-trips through signing and verification', () => {
    expect(verifyManifest(signManifest(manifest, keys.privateKey), trusted)).toEqual(manifest)
  })

  it('produces a signature that openssl verifies', async () => {
    const envelope = JSON.parse(signManifest(manifest, keys.privateKey).toString()) as EnvelopeJson
    const dir = await mkdtemp(join(tmpdir(), 'tributary-dsse-'))
    try {
      const [key, message, signature] = ['key.pem', 'message', 'signature'].map((name) => join(dir, name))
      if (!key || !message || !signature) throw new Error('unreachable')
      await writeFile(key, keys.publicKey.export({ type: 'spki', format: 'pem' }))
      const { payloadType } = envelope
      const payload = Buffer.from(envelope.payload, 'base64')
      const head = `DSSEv1 ${payloadType.length} ${payloadType} ${payload.length} `
      await writeFile(message, Buffer.concat([Buffer.from(head), payload]))
      await writeFile(signature, Buffer.from(envelope.signatures[0]?.sig ?? '', 'base64'))
      const verify = [
        'pkeyutl',
        '-verify',
        '-pubin',
        '-inkey',
        key,
        '-rawin',
        '-in',
        message,
        '-sigfile',
        signature,
      ]
      const { stdout } = await promisify(execFile)('openssl', verify)
      expect(stdout).toContain('Signature Verified Successfully')
    } finally {
      await rm(dir, { recursive: true })
    }
  })

  it('accepts a signature from any of several trusted keys, so that keys can be rotated', () => {
    const envelope = signManifest(manifest, keys.privateKey)
    expect(verifyManifest(envelope, [others.publicKey, keys.publicKey])).toEqual(manifest)
  })

  it("accepts the first release's key IDs, and also accepts URL-safe base64", () => {
    const envelope = modifyEnvelope(signManifest(manifest, keys.privateKey), (json) => {
      const der = keys.publicKey.export({ type: 'spki', format: 'der' })
      const urlSafe = (text: string) => text.replaceAll('+', '-').replaceAll('/', '_')
      json.payload = urlSafe(json.payload)
      json.signatures = json.signatures.map(({ sig }) => ({
        keyid: createHash('sha256').update(der).digest('hex'),
        sig: urlSafe(sig),
      }))
    })
    expect(verifyManifest(envelope, trusted)).toEqual(manifest)
  })

  it('rejects an untrusted signature that claims a trusted key ID', () => {
    const envelope = modifyEnvelope(signManifest(manifest, others.privateKey), (json) => {
      for (const signature of json.signatures) signature.keyid = keyId(keys.publicKey)
    })
    expect(() => verifyManifest(envelope, trusted)).toThrow(/no signature .* verifies with a trusted key/)
  })

  const envelope = signManifest(manifest, keys.privateKey)
  const signPayload = (payload: unknown): Buffer =>
    signEnvelope(MANIFEST_PAYLOAD_TYPE, Buffer.from(JSON.stringify(payload)), keys.privateKey)
  it.each([
    {
      name: 'an untrusted key',
      bytes: signManifest(manifest, others.privateKey),
      said: /no signature/,
    },
    {
      name: 'a modified payload',
      bytes: modifyEnvelope(envelope, (json) => {
        const payload = JSON.parse(Buffer.from(json.payload, 'base64').toString()) as Record<string, unknown>
        json.payload = Buffer.from(JSON.stringify({ ...payload, version: 3 })).toString('base64')
      }),
      said: /no signature/,
    },
    {
      name: 'a signature over the payload alone',
      bytes: modifyEnvelope(envelope, (json) => {
        const sig = sign(null, Buffer.from(json.payload, 'base64'), keys.privateKey).toString('base64')
        json.signatures = [{ sig }]
      }),
      said: /no signature/,
    },
    {
      name: 'the wrong payload type',
      bytes: signEnvelope('application/json', Buffer.from('{}'), keys.privateKey),
      said: /payloadType is "application\/json"; expected "application\/vnd.tributary/,
    },
    { name: 'invalid JSON', bytes: Buffer.from('{'), said: /not JSON/ },
    {
      name: 'no signatures',
      bytes: modifyEnvelope(envelope, (json) => (json.signatures = [])),
      said: /no signature/,
    },
    {
      name: 'invalid base64',
      bytes: modifyEnvelope(envelope, (json) => (json.payload += '!')),
      said: /payload: is not base64/,
    },
    { name: 'too many bytes', bytes: Buffer.alloc(MAX_ENVELOPE_BYTES + 1), said: /at most/ },
    {
      name: 'a manifest without a version',
      bytes: signPayload({ ...manifest, version: undefined }),
      said: /version: /,
    },
    {
      name: 'a manifest with a bad digest',
      bytes: signPayload({ ...manifest, model: { digest: 'sha256:xyz', size: 1 } }),
      said: /model.digest: is not sha256/,
    },
  ])('rejects an envelope with $name', ({ bytes, said }) => {
    expect(() => verifyManifest(bytes, trusted)).toThrow(EnvelopeError)
    expect(() => verifyManifest(bytes, trusted)).toThrow(said)
  })

  it('does not sign an invalid manifest', () => {
    expect(() => signManifest({ ...manifest, version: 0 }, keys.privateKey)).toThrow()
  })

  it('derives the OpenSSH fingerprint from the public or the private key', () => {
    expect(keyId(keys.privateKey)).toBe(keyId(keys.publicKey))
    // The first test key of RFC 8032, with its fingerprint from `ssh-keygen -l`.
    const x = '11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo'
    const key = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x } })
    expect(keyId(key)).toBe('SHA256:bbXpuKG6zhzdmnxq256TlqzFBzRl2f6OOg722cYNbU8')
  })

  it('rejects keys other than Ed25519', () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    expect(() => signManifest(manifest, privateKey)).toThrow(/ed25519/)
    expect(() => verifyEnvelope(envelope, MANIFEST_PAYLOAD_TYPE, [createPublicKey(privateKey)])).toThrow(
      /ed25519/,
    )
  })
})
