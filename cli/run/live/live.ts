// The parts of a run that has live readings: the broker, the twins API, waiting campaigns and the folder's programs.
import { mkdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { getProfileDir, READINGS_DIR } from '#crds/device-profile/readings.ts'
import { sanitize } from '#insights/sanitize.ts'
import { getErrorMessage } from '#util/errors.ts'
import { sleepUnlessAborted } from '#util/sleep.ts'
import { startBroker, type Broker } from '#local/collectors/broker.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { isTestDevice } from '#local/folder/test-set.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { startProgram } from '#local/programs/programs.ts'
import { prepareTwinsApi, type LocalTwinsApi } from '#local/twins-api.ts'
import { federatedRounds } from '#operator/runtime/custom-resources.ts'
import type { LiveSetup, LocalCampaign, LocalRuntime } from '../local-campaign.ts'
import { createLogDir } from '../trainers.ts'
import { listGates, waitForReadings, type Gate } from './campaign-gate.ts'
import { DEFAULT_MIN_SAMPLES, type LiveFlags } from './options.ts'
import { type LivePlan, suggestRebirth } from './plan.ts'
import { keepProfileCounts, showProfileProblems } from './profile-problems.ts'
import { copyLinkedReadings } from './seed-readings.ts'
import { keepReadings } from './keep-readings.ts'

export interface LiveOptions extends LiveFlags {
  readonly root: string
  readonly out?: string | undefined
  readonly runtime: LocalRuntime
  readonly signal: AbortSignal
  readonly print: (line: string) => void
}

export interface Live extends AsyncDisposable {
  readonly setup: LiveSetup
  /** Starts the programs and releases the campaigns in the background, until the result is disposed. */
  attach(campaign: LocalCampaign): AsyncDisposable
  /** By program: the first line of its output that has a web address. */
  readonly addresses: ReadonlyMap<string, string>
}

interface Context extends LiveOptions {
  readonly folder: CampaignFolder
  readonly plan: LivePlan
  readonly broker: Broker
  readonly twins: LocalTwinsApi
  readonly minSamples: number
  readonly addresses: Map<string, string>
}

const SECRETS_DIR = 'secrets'
const SUBSCRIBE_TIMEOUT_MS = 60_000
const POLL_MS = 100

/** Starts only the broker. Throws InvalidFolderError if its port is taken. */
export async function openLive(folder: CampaignFolder, plan: LivePlan, options: LiveOptions): Promise<Live> {
  const { root, runtime, minSamples = DEFAULT_MIN_SAMPLES } = options
  const { clock } = runtime
  const devices = join(root, 'devices')
  const twins = await prepareTwinsApi(root, clock.now())
  const gates = listGates(folder, plan, { devices, minSamples, clock })
  const stores = plan.collectors.map(({ node, sensors, profile: { metadata } }) => {
    const { name, namespace = '' } = metadata
    const hostPath = getProfileDir(READINGS_DIR, { name, namespace })
    const dataDir = folder.data.get(node) ?? join(folder.path, 'data', node)
    return { sensors, hostPath, dataDir, dir: join(getDiskDir(devices, node), hostPath) }
  })
  // Until all earlier readings are copied, saving could replace a file by an incomplete one.
  let keeper: AsyncDisposable | undefined
  // If these exist first, no link to a directory of the user can take their place.
  for (const { dir } of stores) await mkdir(dir, { recursive: true })
  const broker = await startBroker(options.brokerPort ?? 0, (line) =>
    options.print(sanitize(`warning: ${line}`)),
  )
  const context = {
    ...options,
    folder,
    plan,
    broker,
    twins,
    minSamples,
    addresses: new Map<string, string>(),
  }
  return {
    addresses: context.addresses,
    setup: {
      collectors: {
        connect: plan.connect,
        rebirth: plan.rebirth,
        broker: broker.url,
        secretsDir: resolve(folder.path, SECRETS_DIR),
      },
      collectorNodes: new Set(plan.collectors.map(({ node }) => node)),
      twinsApi: twins.settings,
      suspended: new Set(gates.map(({ round }) => round)),
      afterLinking: async () => {
        for (const { dir, sensors } of stores)
          for (const note of await copyLinkedReadings(dir, sensors, clock.now()))
            options.print(sanitize(note))
        if (options.keepReadings) keeper = keepReadings(stores, (line) => options.print(sanitize(line)))
      },
    },
    attach: (campaign) => attach(campaign, gates, context),
    [Symbol.asyncDispose]: async () => {
      await keeper?.[Symbol.asyncDispose]()
      await broker.close()
    },
  }
}

function attach(campaign: LocalCampaign, gates: readonly Gate[], outer: Context): AsyncDisposable {
  const stopping = new AbortController()
  const context = { ...outer, signal: AbortSignal.any([outer.signal, stopping.signal]) }
  const { print, runtime, signal } = context
  for (const line of describeEndpoints(campaign, context)) print(sanitize(line))
  if (gates.length === 0 && context.minSamples !== DEFAULT_MIN_SAMPLES)
    print('note: --min-samples has no effect, because no campaign reads a collected sensor')
  const release = async (gate: Gate): Promise<void> => {
    await waitForReadings(gate, { ...context, clock: runtime.clock })
    if (!signal.aborted)
      await campaign.client.mergePatch(federatedRounds, gate.round.metadata, { spec: { suspend: false } })
  }
  const tasks = [runPrograms(campaign, context), ...gates.map(release)].map((task) =>
    task.catch((error: unknown) => print(sanitize(`error: ${getErrorMessage(error)}`))),
  )
  const unsubscribe = showProfileProblems(campaign.caches.profiles, print, suggestRebirth(context.plan))
  const printCounts = keepProfileCounts(campaign.caches.profiles, print)
  return {
    [Symbol.asyncDispose]: async () => {
      unsubscribe()
      printCounts()
      stopping.abort()
      await Promise.all(tasks)
    },
  }
}

function describeEndpoints(
  { twinsUrl }: LocalCampaign,
  { folder, plan, broker, twins, root }: Context,
): string[] {
  const node = formatCommand([plan.collectors[0]?.node ?? folder.nodes[0]?.metadata.name ?? ''])
  // Another run may have a node of this name.
  const target = `${node} --pid ${process.pid}`
  const role = plan.connect === 'none' ? ', in place of every broker in the manifests' : ''
  return [
    `MQTT 3.1.1 broker: ${broker.url}${role}`,
    `Twins API: ${twinsUrl ?? ''}/v1/namespaces/${getNamespace(folder)}/twins`,
    `  CA file: ${twins.caFile}`,
    `  token file: ${twins.tokenFile}`,
    `Logs of the nodes, until the run ends: ${join(root, 'devices', '*', 'pods', '*', 'log')}`,
    `To lose a node and bring it back: tributary node stop ${target}; tributary node start ${target}`,
  ]
}

function getNamespace({ profiles }: CampaignFolder): string {
  const profile = profiles.find(({ spec }) => spec.sensors?.length) ?? profiles[0]
  return profile?.metadata.namespace ?? 'default'
}

async function runPrograms({ twinsUrl }: LocalCampaign, context: Context): Promise<void> {
  const { folder, plan, broker, twins, runtime, signal, addresses } = context
  if (plan.programs.length === 0) return
  const print = (line: string): void => context.print(sanitize(line))
  const logDir = await createLogDir(context.out)
  await waitForCollectors(context)
  if (signal.aborted) return
  const cwd = resolve(folder.path)
  const environment = {
    // Python buffers output to a file.
    PYTHONUNBUFFERED: '1',
    ...runtime.userEnvironment,
    PWD: cwd,
    MQTT_URL: broker.url,
    TWINS_URL: twinsUrl,
    TWINS_CA_FILE: resolve(twins.caFile),
    TWINS_TOKEN_FILE: resolve(twins.tokenFile),
    TWINS_NAMESPACE: getNamespace(folder),
    NODES: folder.nodes.flatMap(({ metadata }) => (isTestDevice(metadata) ? [] : metadata.name)).join(','),
  }
  const aliases = new Map([
    ['node', [process.execPath]],
    ['tributary', [process.execPath, ...process.execArgv, fileURLToPath(runtime.entry)]],
  ])
  await using running = new AsyncDisposableStack()
  for (const program of plan.programs) {
    print(
      `Program ${program.name}: ${formatCommand(program.command)}; log: ${join(logDir, `${program.name}.log`)}`,
    )
    const onOutput = (line: string): void => {
      if (!addresses.has(program.name) && /\bhttps?:\/\//.test(line))
        addresses.set(program.name, sanitize(line))
    }
    running.defer(
      startProgram(program, { cwd, environment, aliases, logDir, clock: runtime.clock, print, onOutput }),
    )
  }
  await new Promise((stop) => signal.addEventListener('abort', stop))
}

/** The broker drops what is published before a subscription. */
async function waitForCollectors({
  plan,
  broker,
  runtime: { clock },
  signal,
  print,
}: Context): Promise<void> {
  const expected = plan.connect === 'none' ? plan.collectors.flatMap(({ sensors }) => sensors).length : 0
  const deadlineMs = clock.monotonic() + SUBSCRIBE_TIMEOUT_MS
  while (broker.countSensors() < expected && !signal.aborted) {
    if (clock.monotonic() > deadlineMs) {
      print(
        `warning: only ${broker.countSensors()} of ${expected} sensors have subscribed; the programs start anyway`,
      )
      return
    }
    await sleepUnlessAborted(POLL_MS, signal, clock)
  }
}
