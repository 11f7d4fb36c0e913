// `tributary join` prints the site's manifest, and runs the site until a signal arrives.
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { stringify } from 'yaml'
import type { Dependencies } from '#edge-agent/actions/context.ts'
import { sleep, sleepUnlessAborted } from '#util/sleep.ts'
import { readHost, readNumber } from '#edge-agent/actions/flags.ts'
import { SettingsError } from '#edge-agent/settings-error.ts'
import { DirectoryLock } from '#edge-agent/state-dir/lock.ts'
import { getPublicKey } from '#federation/privacy/masking/keys.ts'
import { parseHubAddress } from '#federation/wire/endpoint.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { createClock } from '#util/clock.ts'
import { isDigest } from '#util/digest.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { writeFileDurably } from '#util/files/records.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { type JoinFlags, parseDatasets, parsePairs } from './flags.ts'
import type { ProfileSource } from '../collection/profile-file.ts'
import { saveSources } from '../description/sources.ts'
import { CenterDocuments } from '../link/documents.ts'
import { createSiteEndpoint } from '../link/endpoint.ts'
import { HubLink } from '../link/link.ts'
import { createSiteLog } from '../log.ts'
import { SiteAccount } from '../review/account.ts'
import { OwnerSettings } from '../settings.ts'
import { type SiteIdentity, type SitePaths, ensureIdentity, getSitePaths, prepareState } from '../state.ts'
import { Supervisor } from '../supervisor.ts'
import { type ServingFlags, toWording } from '../work/jobs.ts'
import { SiteProcesses } from '../work/processes.ts'

const STEP_MS = 500

export async function joinFederation(
  hub: string,
  flags: JoinFlags,
  dependencies: Dependencies,
): Promise<void> {
  const address = parseHubAddress(hub)
  if (!isDigest(flags.trust))
    throw new SettingsError(
      `--trust ${flags.trust}: expected sha256: and 64 digits, which the center gets from: tributary keys fingerprint`,
    )
  const datasets = parseDatasets(flags.dataset)
  const serving = readServingFlags(flags)
  const paths = getSitePaths(flags.stateFolder, dependencies.environment)
  const source = getProfileSource(flags)
  const settings = await OwnerSettings.open({ policy: flags.policy, datasets, profile: source }, paths)
  await prepareState(paths)
  const lock = await lockState(paths, dependencies)
  const identity = await ensureIdentity(paths, flags.name)
  await saveSources(paths, flags.policy, datasets, source)
  const documents = new CenterDocuments(paths, flags.trust, identity)
  await documents.load()
  const account = await SiteAccount.open(paths)
  await publishManifest(paths, identity, flags, documents.orders === undefined)

  const stopping = new AbortController()
  const { signal } = stopping
  for (const name of ['SIGTERM', 'SIGINT']) process.once(name, () => stopping.abort())
  const connection = { address, identity, paths }
  const shared = { ...dependencies, ...connection, documents, log: createSiteLog('site') }
  const endpoint = createSiteEndpoint({
    ...shared,
    getAuthorities: () => documents.trust?.authorities ?? '',
    wording: toWording(settings.policy, paths),
  })
  const link = new HubLink({ ...shared, hub: endpoint, signal })
  const http = new HubHttp(endpoint)
  const clock = createClock({ now: dependencies.now, monotonic: () => performance.now() })
  const processes = new SiteProcesses({ ...shared, connection, clock })
  const parts = { link, http, account, processes, serving, compilations: new SerialQueue() }
  const supervisor = new Supervisor({ ...shared, ...parts, settings, secretsFolder: source?.secretsFolder })
  const loop = async (): Promise<void> => {
    while (!signal.aborted) await supervisor.step().then(() => sleepUnlessAborted(STEP_MS, signal))
  }
  const errors: unknown[] = []
  await Promise.all(
    [loop(), link.run()].map((part) =>
      part.catch((error: unknown) => {
        if (!signal.aborted) errors.push(error)
        stopping.abort()
      }),
    ),
  )
  await supervisor.stop()
  http.destroy()
  lock.release()
  if (errors.length > 0) throw errors[0]
}

/** The paths are absolute, because the agent and the collector run in the state directory. */
function readServingFlags({ host, port, tlsFolder, tokensFolder }: JoinFlags): ServingFlags {
  return {
    host: readHost(host) ?? '',
    port: readNumber('--port', port, 65_535),
    tlsFolder: tlsFolder && resolve(tlsFolder),
    tokensFolder: tokensFolder && resolve(tokensFolder),
  }
}

function getProfileSource({
  profile,
  secretsFolder,
  namespace = ['default'],
}: JoinFlags): ProfileSource | undefined {
  if (profile !== undefined)
    return {
      file: resolve(profile),
      namespaces: namespace,
      secretsFolder: secretsFolder && resolve(secretsFolder),
    }
  if (secretsFolder === undefined) return undefined
  throw new SettingsError('--secrets-folder has the Secrets of a profile; pass --profile too, or remove it')
}

/** The owner's commands take the lock for a moment, to see whether the site is running. */
async function lockState({ root }: SitePaths, { now }: Dependencies): Promise<DirectoryLock> {
  for (let attempt = 0; attempt < 5; attempt++) {
    const lock = DirectoryLock.tryAcquire(root, now)
    if (lock) return lock
    await sleep(100, new AbortController().signal)
  }
  throw new SettingsError(`another tributary join is using ${root}; stop it, or give another --state-folder`)
}

async function publishManifest(
  paths: SitePaths,
  { name, secret }: SiteIdentity,
  flags: JoinFlags,
  isNew: boolean,
): Promise<void> {
  const labels = flags.label && Object.fromEntries(parsePairs('--label', 'region=north', flags.label))
  const spec = { publicKey: getPublicKey('Ed25519', secret), namespaces: flags.namespace ?? ['default'] }
  // kubectl reads YAML 1.1, in which a label such as `yes` needs quotes.
  const text = stringify(
    { apiVersion: 'tributary.dev/v1alpha1', kind: 'Site', metadata: { name, labels }, spec },
    { version: '1.1' },
  )
  // A site with a full disk must still start to serve.
  if (text !== (await readFile(paths.manifest, 'utf8').catch(ignoreMissing)))
    await writeFileDurably(paths.manifest, text)
  if (isNew)
    process.stdout.write(`# Send this to the center, which runs: kubectl apply -f site.yaml\n${text}`)
}
