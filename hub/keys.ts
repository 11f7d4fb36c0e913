// Follows the hub's mounted Secrets, so that a rotation or a renewed certificate needs no restart.
import { createPublicKey, type KeyObject } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from 'pino'
import { tryCall } from '#lib/attempt.ts'
import { followFiles } from '#lib/files/follow.ts'
import { parseKeyPair, parsePublicKeys, parseSigningKey } from '#lib/pem.ts'
import type { HubOptions } from './options.ts'
import type { HubEnvironment } from './settings.ts'

interface FollowedKeys extends Pick<HubOptions, 'tls' | 'signingKey' | 'trustedKeys'> {
  subscribe: (listener: () => void) => void
}

export async function followKeys(
  { TRIBUTARY_TLS_FOLDER: tlsDir, TRIBUTARY_SIGNING_FOLDER: signingDir }: HubEnvironment,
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
    paths: [join(signingDir, 'signing.key'), ...[join(signingDir, 'signing.pub')].filter(existsSync)],
    parse: (privatePem, publicPem = ''): { key: KeyObject; trusted: KeyObject[] } => {
      const key = parseSigningKey(privatePem)
      // The operator reports an invalid signing.pub. The hub needs only its own key to work.
      return { key, trusted: [createPublicKey(key), ...(tryCall(() => parsePublicKeys(publicPem)) ?? [])] }
    },
  })
  return {
    tls: () => ({ key: tls.get().key, certificate: tls.get().cert }),
    signingKey: () => signing.get().key,
    trustedKeys: () => signing.get().trusted,
    subscribe: (listener) => {
      tls.onChange = listener
      signing.onChange = listener
      listener()
    },
  }
}
