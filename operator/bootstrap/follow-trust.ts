// Every replica follows the keys' Secrets, which it cannot mount because it creates them. A missing or invalid Secret
// keeps the last good keys, and is logged.
import { Gauge, type Registry } from 'prom-client'
import { tryCall } from '#util/attempt.ts'
import { getErrorMessage } from '#util/errors.ts'
import { parseCertificates } from '#util/pem.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import type { Secret } from '../kube/resources.ts'
import type { Logger } from '../kube/types.ts'
import { assertAccepted, listChain } from './chain.ts'
import * as keyring from './keyring.ts'
import {
  publishTrust,
  readHubTrust,
  readSigningTrust,
  requireSecret,
  type Trust,
  type TrustOptions,
  writeSecret,
} from './trust.ts'

const POLL_INTERVAL_MS = 5_000

export interface FollowOptions extends TrustOptions {
  log: Logger
  registry: Registry
  clock: { now: () => number }
  /** The Secret in which the user's issuer renews the hub's certificate. */
  issuerSecret: string | undefined
  /** Secrets that are read only for their certificate's expiry. */
  otherSecrets: readonly string[]
}

/** Repeats each task until the signal aborts. Logs a task's error once, and not again until it changes. */
export async function pollTasks(
  tasks: Record<string, () => Promise<unknown>>,
  log: Logger,
  signal: AbortSignal,
): Promise<void> {
  const problems = new Map<string, string>()
  while (!signal.aborted) {
    for (const [name, task] of Object.entries(tasks)) {
      const error = await task().then(() => '', getErrorMessage)
      if (error !== '' && error !== problems.get(name)) log.warn({ error }, `cannot ${name}; retrying`)
      problems.set(name, error)
    }
    await sleepUnlessAborted(POLL_INTERVAL_MS, signal)
  }
}

async function readIssued(options: FollowOptions, name: string): Promise<keyring.Entries> {
  const issued = keyring.decodeSecret(await requireSecret(options, name))
  await assertAccepted(issued, options.clock.now())
  return keyring.KEY_KINDS.hub.extract(issued)
}

/** The first certificate of an installation whose certificates come from an issuer. */
export async function waitForIssuer(options: FollowOptions, name: string): Promise<keyring.Entries> {
  const found = new AbortController()
  let issued: keyring.Entries = {}
  const read = async (): Promise<void> => {
    issued = await readIssued(options, name)
    found.abort()
  }
  await pollTasks({ [`use the Secret ${name} of hub.tlsSecret`]: read }, options.log, found.signal)
  return issued
}

export function createExpiryGauge(registry: Registry): Gauge<'secret'> {
  const help = 'When the certificate in a Secret, or a CA that it depends on, expires.'
  const name = 'tributary_certificate_expiry_timestamp_seconds'
  return new Gauge({ name, help, labelNames: ['secret'], registers: [registry] })
}

/** Updates `trust` in place, and the trust ConfigMap, until the signal aborts. */
export async function followTrust(options: FollowOptions, trust: Trust, signal: AbortSignal): Promise<void> {
  const { client, issuerSecret } = options
  const expiry = createExpiryGauge(options.registry)
  const read = async (secret: string): Promise<Secret> => {
    const found = await requireSecret(options, secret)
    const entries = keyring.decodeSecret(found)
    const chain =
      tryCall(() => listChain(entries)) ?? tryCall(() => parseCertificates(entries['tls.crt'] ?? ''))
    if (chain) expiry.set({ secret }, Math.min(...chain.map(({ validToDate }) => +validToDate / 1000)))
    return found
  }
  const follow = (kind: keyring.KeyKind, toTrust: (secret: Secret) => Partial<Trust>) => async () => {
    const secret = await read(kind.secret)
    keyring.readKeyring(kind, keyring.decodeSecret(secret))
    const next = { ...trust, ...toTrust(secret) }
    if (next.hubAuthority !== trust.hubAuthority || next.signingPublicKey !== trust.signingPublicKey)
      await publishTrust(options, next)
    Object.assign(trust, next)
  }
  const renew = async (name: string): Promise<void> => {
    const own = await read(keyring.HUB_TLS_SECRET)
    const issued = await readIssued(options, name)
    await writeSecret(client, own, keyring.renewCertificate(keyring.decodeSecret(own), issued))
  }
  const tasks = {
    ...(issuerSecret && { [`use the Secret ${issuerSecret} of hub.tlsSecret`]: () => renew(issuerSecret) }),
    [`follow the Secret ${keyring.HUB_TLS_SECRET}`]: follow(keyring.KEY_KINDS.hub, readHubTrust),
    [`follow the Secret ${keyring.SIGNING_SECRET}`]: follow(keyring.KEY_KINDS.signing, readSigningTrust),
    ...Object.fromEntries(options.otherSecrets.map((name) => [`read the Secret ${name}`, () => read(name)])),
  }
  await pollTasks(tasks, options.log, signal)
}
