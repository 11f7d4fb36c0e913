// Applies the chart to a standalone API server (no Kubernetes controllers). The operator and the hub run as local
// processes and use the chart's service accounts.
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { helm, NAMESPACE } from '#charts/testing/helm.ts'
import { CHART } from '#charts/testing/helm.ts'
import type { Kubectl } from '#crds/testing/cluster.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { findFreePorts } from '#local/free-ports.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { HUB_TLS_SECRET, SIGNING_SECRET } from '#operator/bootstrap/keyring.ts'
import { resolveEntry } from '#util/process/testing/bundles.ts'

const PARTS = ['operator', 'hub'] as const
export type Part = (typeof PARTS)[number]

export interface InstallOptions {
  /** Makes the operator connect to this port instead of the hub's. The caller runs a proxy there. */
  readonly operatorsHubPort?: number
  /** Wraps a component's command, for example to add a profiler or a memory limit. */
  readonly launched?: (part: Part, command: readonly string[]) => readonly string[]
}

export interface Install {
  /** The hub address for edge nodes. */
  readonly hub: { readonly host: string; readonly port: number; readonly authority: string }
  /** The hub's TLS key and certificate, as PEM. */
  readonly hubTls: { readonly key: string; readonly cert: string }
  /** Ports that serve `/readyz` and `/metrics`. */
  readonly healthPorts: Readonly<Record<Part, number>>
  pidOf(part: Part): number
  /** Kills the component with SIGKILL and restarts it. */
  restart(part: Part): Promise<void>
  /** Returns the components that exited unexpectedly. */
  ended(): Part[]
  stop(): Promise<void>
}

const ENTRY = fileURLToPath(resolveEntry(new URL('../../../operator/main.ts', import.meta.url)))
const ACCOUNTS = `system:serviceaccount:${NAMESPACE}`
const HOST = '127.0.0.1'

interface InstallContext {
  readonly server: ApiServer
  readonly kubectl: Kubectl
  readonly hubPort: number
  readonly healthPorts: Readonly<Record<Part, number>>
}

export async function startInstall(
  server: ApiServer,
  kubectl: Kubectl,
  options: InstallOptions = {},
): Promise<Install> {
  const [hubPort = 0, hubHealth = 0, operatorHealth = 0] = await findFreePorts(3)
  const context = { server, kubectl, hubPort, healthPorts: { operator: operatorHealth, hub: hubHealth } }
  await kubectl(['create', 'namespace', NAMESPACE])
  await helm(
    [
      ...['upgrade', '--install', 'tributary', CHART, `--namespace=${NAMESPACE}`],
      `--kubeconfig=${server.kubeconfig}`,
    ],
    { hub: { address: `${HOST}:${String(hubPort)}` } },
  )
  const launched = options.launched ?? ((_part, command) => command)
  const environments: Partial<Record<Part, Record<string, string>>> = {}
  const children: Partial<Record<Part, ChildProcess>> = {}
  const startPart = (part: Part): void => {
    const command = launched(part, [process.execPath, ENTRY, part])
    // --pdeathsig makes the kernel kill the child when this process exits for any reason.
    children[part] = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], {
      env: environments[part],
      stdio: ['ignore', 'inherit', 'inherit'],
    })
  }
  environments.operator = await operatorEnvironment(context, options.operatorsHubPort)
  startPart('operator')
  const tls = await mountSecret(context, HUB_TLS_SECRET, 'tls')
  await mountSecret(context, SIGNING_SECRET, 'signing')
  environments.hub = await hubEnvironment(context)
  startPart('hub')
  return {
    hub: { host: HOST, port: hubPort, authority: tls['ca.crt'] ?? '' },
    hubTls: { key: tls['tls.key'] ?? '', cert: tls['tls.crt'] ?? '' },
    healthPorts: context.healthPorts,
    pidOf: (part) => children[part]?.pid ?? 0,
    restart: async (part) => {
      await killChild(children[part])
      startPart(part)
    },
    ended: () =>
      PARTS.filter((part) => {
        const child = children[part]
        return child !== undefined && (child.exitCode !== null || child.signalCode !== null)
      }),
    stop: async () => {
      await Promise.all(Object.values(children).map(killChild))
    },
  }
}

async function operatorEnvironment(
  { server, kubectl, hubPort, healthPorts }: InstallContext,
  operatorsHubPort = hubPort,
): Promise<Record<string, string>> {
  const token = await kubectl([
    ...['create', 'token', 'tributary-operator', `--namespace=${NAMESPACE}`],
    ...['--audience=tributary-hub', '--duration=2h'],
  ])
  const tokenFile = join(server.folder, 'token')
  writeFileSync(tokenFile, token.trim())
  return {
    ...(await sharedEnvironment(server, 'tributary-operator')),
    POD_NAME: 'operator-0',
    TRIBUTARY_HUB_ADDRESS: `${HOST}:${String(hubPort)}`,
    TRIBUTARY_HUB_SERVICE_HOST: HOST,
    TRIBUTARY_HUB_SERVICE_PORT: String(operatorsHubPort),
    TRIBUTARY_TOKEN_FILE: tokenFile,
    TRIBUTARY_EDGE_AGENT_IMAGE: 'tributary/edge-agent:idle',
    TRIBUTARY_HEALTH_PORT: String(healthPorts.operator),
  }
}

async function hubEnvironment({
  server,
  hubPort,
  healthPorts,
}: InstallContext): Promise<Record<string, string>> {
  return {
    ...(await sharedEnvironment(server, 'tributary-hub')),
    TRIBUTARY_LISTEN_PORT: String(hubPort),
    TRIBUTARY_TLS_FOLDER: join(server.folder, 'tls'),
    TRIBUTARY_SIGNING_FOLDER: join(server.folder, 'signing'),
    TRIBUTARY_DATA_FOLDER: join(server.folder, 'hub-data'),
    TRIBUTARY_HEALTH_PORT: String(healthPorts.hub),
  }
}

async function sharedEnvironment(server: ApiServer, account: string): Promise<Record<string, string>> {
  const groups = ['system:serviceaccounts', `system:serviceaccounts:${NAMESPACE}`, 'system:authenticated']
  return {
    POD_NAMESPACE: NAMESPACE,
    TRIBUTARY_LOG_LEVEL: 'warn',
    PATH: '/usr/bin:/bin',
    KUBECONFIG: await server.kubeconfigFor(`${ACCOUNTS}:${account}`, groups),
  }
}

/** Waits for the operator to create a Secret and writes its keys as files, as a volume mount would. */
async function mountSecret(
  context: InstallContext,
  name: string,
  folder: string,
): Promise<Record<string, string>> {
  const data = await waitFor({ what: `Secret ${name}`, timeoutMs: 60_000 }, async () => {
    const text = await context.kubectl(['get', 'secret', name, `--namespace=${NAMESPACE}`, '--output=json'])
    return (JSON.parse(text) as { data?: Record<string, string> }).data
  })
  mkdirSync(join(context.server.folder, folder), { mode: 0o700 })
  const files = Object.entries(data).map(([key, content]) => [key, Buffer.from(content, 'base64').toString()])
  for (const [key = '', content = ''] of files)
    writeFileSync(join(context.server.folder, folder, key), content, { mode: 0o600 })
  return Object.fromEntries(files) as Record<string, string>
}

async function killChild(child: ChildProcess | undefined): Promise<void> {
  if (child?.exitCode !== null || child.signalCode !== null) return
  const exited = once(child, 'exit')
  child.kill('SIGKILL')
  await exited
}
