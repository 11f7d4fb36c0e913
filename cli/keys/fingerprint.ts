// `tributary keys fingerprint` identifies the key with which the operator signs for sites.
import { getPublicKey } from '#federation/privacy/masking/keys.ts'
import { getFingerprint } from '#federation/sites/documents.ts'
import { decodeSecret } from '#operator/bootstrap/keyring.ts'
import { CERTIFICATE_KEY_SECRET, requireSecret } from '#operator/bootstrap/trust.ts'
import { ClusterReader } from '../cluster/reader.ts'
import { findSystemNamespace } from '../cluster/system.ts'
import type { RotateFlags } from './rotate.ts'

export async function printFingerprint(flags: RotateFlags): Promise<void> {
  using reader = new ClusterReader({ ...flags, requestTimeout: 60 })
  const { client } = reader
  const namespace = flags.namespace ?? (await findSystemNamespace(client))
  const secret = decodeSecret(await requireSecret({ client, namespace }, CERTIFICATE_KEY_SECRET))
  process.stdout.write(`${getFingerprint(getPublicKey('Ed25519', secret['ed25519.seed'] ?? ''))}\n`)
}
