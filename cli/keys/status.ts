// The lines of `tributary keys status`.
import { getErrorMessage } from '#util/errors.ts'
import { assertAccepted, listChain } from '#operator/bootstrap/chain.ts'
import { decodeSecret, renewCertificate } from '#operator/bootstrap/keyring.ts'
import { requireSecret } from '#operator/bootstrap/trust.ts'
import { describeGaps, type Fleet, isRotating, type StoredKey } from './gaps.ts'
import { type Installation, readFleet, readKey } from './installation.ts'

export async function describeKeys(installation: Installation, now: number): Promise<string[]> {
  const signing = await readKey(installation, 'signing')
  const hub = await readKey(installation, 'hub')
  const fleet = await readFleet(installation)
  const expiry = new Date(Math.min(...listChain(hub.entries).map(({ validToDate }) => +validToDate)))
  const lines = [
    ...describeKey(signing, fleet),
    ...describeKey(hub, fleet),
    `hub: the certificate is valid until ${expiry.toISOString()}`,
  ]
  const secret = fleet.report?.issuerSecret
  if (secret === undefined) return lines
  try {
    const issued = decodeSecret(await requireSecret(installation, secret))
    await assertAccepted(issued, now)
    renewCertificate(hub.entries, issued)
    return [...lines, `hub: renewals come from the Secret ${secret}`]
  } catch (error) {
    return [...lines, `hub: the Secret ${secret} of hub.tlsSecret is not used: ${getErrorMessage(error)}`]
  }
}

function describeKey(key: StoredKey, fleet: Fleet): string[] {
  const { name, trusted, active, next } = key
  const roles = { [next?.id ?? '']: 'added, not yet in use', [active.id]: 'in use' }
  const gaps = describeGaps(key, fleet)
  return [
    ...trusted.map(({ id }) => `${name}: ${id} ${roles[id] ?? 'old, not yet retired'}`),
    ...(gaps.length > 0 ? gaps : [`${name}: every node is up to date`]),
    ...(isRotating(key) ? [`${name}: to finish the rotation, run: tributary keys rotate ${name}`] : []),
  ]
}
