// Rotates keys in three steps. Each step is one write of the key's Secret, so the command can be repeated at any point.
import { join } from 'node:path'
import { sanitize } from '#insights/sanitize.ts'
import { readBounded } from '#util/files/bounded.ts'
import * as keyring from '#operator/bootstrap/keyring.ts'
import { requireSecret, writeSecret } from '#operator/bootstrap/trust.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { edgeModels, sites } from '#operator/runtime/custom-resources.ts'
import type { ConnectionFlags } from '../cluster/connection.ts'
import { ClusterReader } from '../cluster/reader.ts'
import { findSystemNamespace } from '../cluster/system.ts'
import { describeGaps, type Gap, isRotating, type StoredKey } from './gaps.ts'
import { type Installation, readFleet, readKey, requestReport, withSubject } from './installation.ts'
import { planAddition, planReplacement } from './new-key.ts'
import { describeOldAgents } from './old-agents.ts'
import { describeKeys } from './status.ts'

export interface RotateFlags extends ConnectionFlags {
  from?: string
  until?: 'add' | 'switch'
  force?: true
  compromised?: true
  /** Seconds to wait without progress; 0 waits forever. */
  timeout: number
}

type Rotation = RotateFlags & Installation & { names: readonly keyring.KeyName[]; now: () => number }

const { KEY_KINDS } = keyring
const MAX_FILE_BYTES = 64 * 1024
const MAX_LISTED = 20
const EXPORTS =
  'Readers of exported models get no new version after the switch until their owners add the key. Give them signing.pub from the ConfigMap tributary-trust yourself, never through the registry or bucket.'
const RECOVERED =
  'Check the versions of each model: the hub has also signed any that it recovered from a node earlier.'

const print = (line: string): boolean => process.stdout.write(`${sanitize(line)}\n`)
const getNewestId = ({ next, active }: keyring.Keyring): string => (next ?? active).id
const readKeys = (rotation: Rotation) => Promise.all(rotation.names.map((name) => readKey(rotation, name)))

/** Without names, only shows the state. */
export async function runKeys(
  names: keyring.KeyName[],
  flags: RotateFlags,
  now: () => number,
): Promise<void> {
  using reader = new ClusterReader({ ...flags, requestTimeout: 60 })
  const { client } = reader
  const namespace = flags.namespace ?? (await findSystemNamespace(client))
  const rotation = { ...flags, client, namespace, names: [...new Set(names)], now }
  if (names.length > 0) await rotate(rotation)
  else for (const line of await describeKeys(rotation, now())) print(line)
}

async function rotate(rotation: Rotation): Promise<void> {
  const { names, until, compromised } = rotation
  await start(rotation)
  if (until === 'add') return
  for (const key of await waitUntilSafe(rotation, ({ next }) => next !== undefined))
    await write(rotation, key, keyring.switchKey(KEY_KINDS[key.name], key.entries), 'switched to')
  if (until === 'switch') return
  for (const key of await waitUntilSafe(rotation, isRotating))
    await write(rotation, key, keyring.retireKeys(KEY_KINDS[key.name], key.entries), 'retired all keys but')
  const { keys, fleet } = await waitForFleet(rotation, ({ needsRestart }) => !needsRestart)
  keys.flatMap((key) => describeGaps(key, fleet)).forEach(print)
  if (compromised && names.includes('signing')) print(RECOVERED)
  print('Done. Take a new backup, because earlier ones have the retired keys.')
}

async function start(rotation: Rotation): Promise<void> {
  const { client, names, from, compromised } = rotation
  if (from !== undefined && names.length > 1)
    throw new Error('--from gives one key; name only signing or hub')
  const models = names.includes('signing') ? await client.listAll(edgeModels) : []
  if (models.length > 0) await checkOldAgents(rotation, models)
  // No Secret is written unless all new keys are usable.
  const changes = new Map<StoredKey, keyring.Entries | undefined>()
  for (const key of await readKeys(rotation)) changes.set(key, await planNewKey(rotation, key))
  for (const [key, entries] of changes) {
    if (entries) await write(rotation, key, entries, compromised ? 'replaced all keys with' : 'added')
    else print(`${key.name}: continuing the rotation to ${getNewestId(key)}; no other key is added`)
  }
  if (models.some(({ spec }) => spec.publishTo)) print(EXPORTS)
}

async function checkOldAgents(
  { client, force, compromised }: Rotation,
  models: Parameters<typeof describeOldAgents>[0],
): Promise<void> {
  const joined = await client.listAll(sites).catch((error: unknown) => {
    // With crds.install: false, an installation may lack this kind.
    if (error instanceof ApiError && error.isNotFound) return []
    throw error
  })
  const problem = describeOldAgents(models, joined)
  if (problem === undefined) return
  if (!force && !compromised) throw new Error(`${problem}; upgrade them first, or accept that with --force`)
  print(`signing: ${problem}; upgrade them`)
}

async function write({ client }: Rotation, key: StoredKey, entries: keyring.Entries, done: string) {
  const owner = key.secret.metadata.ownerReferences?.find(({ controller }) => controller)
  if (owner) throw new Error(`${owner.kind} ${owner.name} owns the Secret, and would undo the change`)
  await writeSecret(client, key.secret, entries)
  print(`${key.name}: ${done} ${getNewestId(keyring.readKeyring(KEY_KINDS[key.name], entries))}`)
}

/** Undefined if the key's rotation is already under way. */
async function planNewKey(rotation: Rotation, key: StoredKey): Promise<keyring.Entries | undefined> {
  const { from, compromised, now } = rotation
  const continues = isRotating(key) && !compromised
  if (continues && from === undefined) return undefined
  const [source, added] = await obtainKey(rotation, key.name)
  return await withSubject(source, async () => {
    if (!continues) return await (compromised ? planReplacement : planAddition)(key, added, now())
    if (KEY_KINDS[key.name].identify(added).id === getNewestId(key)) return undefined
    throw new Error('a rotation to another key is under way; finish it without --from')
  })
}

/** Returns the user's key, the issuer's, or a generated one, with a name for its source. */
async function obtainKey(rotation: Rotation, name: keyring.KeyName): Promise<[string, keyring.Entries]> {
  const { from, compromised, now } = rotation
  if (from !== undefined) {
    const entries: Record<string, string> = {}
    for (const entry of name === 'hub' ? ['tls.crt', 'tls.key', 'ca.crt'] : ['signing.key']) {
      const path = name === 'hub' ? join(from, entry) : from
      entries[entry] = Buffer.from(await readBounded(path, MAX_FILE_BYTES)).toString()
    }
    return [`--from ${from}`, entries]
  }
  const report = name === 'hub' ? await requestReport(rotation) : { issuerSecret: undefined }
  if (!report && !compromised) throw new Error('the operator does not answer; run: tributary status -A')
  if (report?.issuerSecret === undefined) return [name, await KEY_KINDS[name].generate(now())]
  const issued = await requireSecret(rotation, report.issuerSecret)
  return [`Secret ${report.issuerSecret} of hub.tlsSecret`, keyring.decodeSecret(issued)]
}

/** Returns the keys whose step is due, as they were when the nodes had caught up with them. */
async function waitUntilSafe(rotation: Rotation, isDue: (key: StoredKey) => boolean): Promise<StoredKey[]> {
  const names = (await readKeys(rotation)).filter(isDue).map(({ name }) => name)
  if (names.length === 0) return []
  return (await waitForFleet({ ...rotation, names }, ({ problem }) => problem !== 'retired')).keys.filter(
    isDue,
  )
}

/** Waits for the operator, the hub, and the connected nodes whose gap blocks. */
async function waitForFleet(rotation: Rotation, blocks: (gap: Gap) => boolean) {
  const { force, timeout, names, now } = rotation
  let last = { text: '', since: now() }
  for (;;) {
    const fleet = await readFleet(rotation)
    const keys = await readKeys(rotation)
    const lines = keys.flatMap((key) =>
      describeGaps(key, fleet, (gap) => !force && gap.isConnected && blocks(gap)),
    )
    if (lines.length === 0) return { keys, fleet }
    if (lines.join() !== last.text) {
      print(lines.length > MAX_LISTED ? `Waiting for ${lines.length} pods, among them:` : 'Waiting:')
      for (const line of lines.slice(0, MAX_LISTED)) print(`  ${line}`)
      last = { text: lines.join(), since: now() }
    } else if (timeout > 0 && now() - last.since > timeout * 1000)
      throw new Error(`timed out; continue with: tributary keys rotate ${names.join(' ')} [--force]`)
  }
}
