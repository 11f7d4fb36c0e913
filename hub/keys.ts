// Follows the hub's mounted Secrets, so that a rotation or a renewed certificate needs no restart.
import { createPublicKey } from 'node:crypto'
import { join } from 'node:path'
import type { Logger } from 'pino'
import { followFiles } from '#util/files/follow.ts'
import { parseKeyPair, parsePublicKeys, parseSigningKey } from '#util/pem.ts'
import type { HubOptions } from './options.ts'
import type { HubEnvironment } from './settings.ts'

interface FollowedKeys extends Pick<HubOptions, 'tls' | 'signingKey' | 'trustedKeys'> {
  subscribe: (listener: () => void) => void
}

export async function followKeys(
  {
    TRIBUTARY_TLS_FOLDER: tlsDir,
    TRIBUTARY_SIGNING_FOLDER: signingDir,
  }: Pick<HubEnvironment, 'TRIBUTARY_TLS_FOLDER' | 'TRIBUTARY_SIGNING_FOLDER'>,
  context: { log: Logger; signal: AbortSignal },
): Promise<FollowedKeys> {
  const tls = await followFiles({
    ...context,
    what: 'the TLS certificate',
    paths: [join(tlsDir, 'tls.crt'), join(tlsDir, 'tls.key')],
    parse: parseKeyPair,
  })
  const signing = await followFiles({
    ...context,
    what: 'the signing key',
    paths: [join(signingDir, 'signing.key')],
    parse: parseSigningKey,
  })
  // A user's own Secret may lack this file until the first rotation.
  const trusted = await followFiles({
    ...context,
    what: 'the list of signing keys',
    paths: [join(signingDir, 'signing.pub')],
    parse: parsePublicKeys,
    fallback: [],
  })
  return {
    tls: () => ({ key: tls.get().key, certificate: tls.get().cert }),
    signingKey: signing.get,
    trustedKeys: () => [createPublicKey(signing.get()), ...trusted.get()],
    subscribe: (listener) => {
      for (const followed of [tls, signing, trusted]) followed.onChange = listener
      listener()
    },
  }
}
