// Returns a Secret's entries with a new key. Rejects a key that would lock the nodes out, or would not lock a thief out.
import { assertAccepted } from '#operator/bootstrap/chain.ts'
import * as keyring from '#operator/bootstrap/keyring.ts'
import type { StoredKey } from './gaps.ts'
import { withSubject } from './installation.ts'

type Key = Pick<StoredKey, 'name' | 'entries'>

export async function planAddition(key: Key, added: keyring.Entries, now: number): Promise<keyring.Entries> {
  const kind = keyring.KEY_KINDS[key.name]
  const { id } = kind.identify(added)
  if (id === kind.identify(key.entries).id)
    throw new Error(`${id} is already trusted; a rotation needs a new key or CA`)
  const entries = keyring.addKey(kind, key.entries, added)
  if (key.name === 'signing') return entries
  await assertAccepted(keyring.switchKey(kind, entries), now)
  const subject =
    'the present certificate cannot serve until the switch, so only --compromised can replace it'
  await withSubject(subject, () => assertAccepted(entries, now))
  return entries
}

export async function planReplacement(
  key: Key,
  added: keyring.Entries,
  now: number,
): Promise<keyring.Entries> {
  const kind = keyring.KEY_KINDS[key.name]
  if (keyring.reusesKey(kind, key.entries, added))
    throw new Error(
      'it has a key that is already trusted; --compromised needs new private keys, also for a CA',
    )
  const entries = keyring.retireKeys(kind, key.entries, added)
  if (key.name === 'hub') await assertAccepted(entries, now)
  return entries
}
