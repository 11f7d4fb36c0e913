// A center without kubelets: a real API server with the chart, and the operator and the hub as processes.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { getEnvironment, getPodSpec, NAMESPACE, renderChart } from '#charts/testing/helm.ts'
import { run } from '#build/common/run.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { decodeSecret, HUB_TLS_SECRET, SIGNING_SECRET } from '#operator/bootstrap/keyring.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { resolveEntry } from '#util/process/testing/bundles.ts'
import { findFreePorts } from '#local/free-ports.ts'
import { requireSecret } from '#operator/bootstrap/trust.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { leases } from '#operator/kube/resources.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { startApiServer, type ApiServer } from '../cluster/api-server.ts'
import { BoundProcess } from '../cluster/bound-process.ts'

export interface Center {
  readonly folder: string
  readonly port: number
  readonly trust: string
  readonly kubectl: Kubectl
  readonly client: KubeClient
  readonly operator: BoundProcess
  readonly hub: BoundProcess
  readonly readAuditLog: () => Promise<string>
  readonly cli: (...args: string[]) => Promise<string>
  readonly apply: (namespace: string, ...items: object[]) => Promise<unknown>
  readonly mountKeys: () => Promise<true>
  readonly restartOperator: () => Promise<void>
  readonly stop: () => Promise<void>
}

export const runCli = (...args: string[]): Promise<string> =>
  run(process.execPath, [CLI_PROGRAM, ...args], { timeoutMs: 300_000 })

/** Polls until `read` returns something truthy. */
export function eventually<Value>(
  what: string,
  read: () => Promise<Value | false | undefined>,
): Promise<Value> {
  return waitFor({ what, timeoutMs: 240_000 }, () =>
    read().then((value) => (value === false ? undefined : value)),
  )
}

async function startProgram(
  server: ApiServer,
  chart: Awaited<ReturnType<typeof renderChart>>,
  part: 'operator' | 'hub',
  settings: object,
): Promise<BoundProcess> {
  const { TRIBUTARY_TWINS_TLS_FOLDER: _, ...ofChart } = getEnvironment(getPodSpec(chart, part), {
    POD_NAME: part,
    POD_NAMESPACE: NAMESPACE,
  })
  const KUBECONFIG = await server.kubeconfigFor(`system:serviceaccount:${NAMESPACE}:tributary-${part}`, [
    'system:authenticated',
  ])
  const variables = Object.entries({ ...ofChart, ...settings, KUBECONFIG, TRIBUTARY_HEALTH_PORT: 0 }).map(
    (pair) => pair.join('='),
  )
  const program = new BoundProcess(
    [
      'env',
      ...variables,
      process.execPath,
      fileURLToPath(resolveEntry(new URL('../../operator/main.ts', import.meta.url))),
      part,
    ],
    join(server.folder, `${part}.log`),
  )
  program.start()
  return program
}

export async function startCenter(): Promise<Center> {
  const server = await startApiServer()
  const { folder, kubeconfig } = server
  const kubectl = createKubectl(server)
  const client = createKubeClient(loadKubeConfig(kubeconfig), createHarness())
  const [port = 0] = await findFreePorts(1)
  const chart = await renderChart({
    hub: { address: `127.0.0.1:${port}` },
    api: { enabled: false },
    trainers: { allowed: [{ image: 'ledger', namespaces: ['*'] }] },
  })
  await kubectl(['create', 'namespace', NAMESPACE])
  await kubectl(['create', '--filename=-'], { apiVersion: 'v1', kind: 'List', items: chart })
  await writeFile(
    join(folder, 'token'),
    await kubectl([
      'create',
      'token',
      'tributary-operator',
      '-n',
      NAMESPACE,
      '--audience=tributary-hub',
      '--duration=24h',
    ]),
  )
  const start = (part: 'operator' | 'hub', settings: object) => startProgram(server, chart, part, settings)
  /** Stands in for the hub's kubelet. */
  const mountKeys = async (): Promise<true> => {
    for (const name of [HUB_TLS_SECRET, SIGNING_SECRET]) {
      const entries = decodeSecret(await requireSecret({ client, namespace: NAMESPACE }, name))
      for (const [file, text] of Object.entries(entries)) await writeFile(join(folder, 'keys', file), text)
    }
    return true
  }
  const cli = (...args: string[]) => runCli(...args, `--kubeconfig=${kubeconfig}`)
  await mkdir(join(folder, 'keys'))
  const operator = await start('operator', { TRIBUTARY_TOKEN_FILE: join(folder, 'token') })
  await eventually('the keys', mountKeys)
  const keys = { TRIBUTARY_TLS_FOLDER: join(folder, 'keys'), TRIBUTARY_SIGNING_FOLDER: join(folder, 'keys') }
  const hub = await start('hub', {
    ...keys,
    TRIBUTARY_LISTEN_PORT: port,
    TRIBUTARY_DATA_FOLDER: join(folder, 'hub'),
  })
  return {
    folder,
    port,
    kubectl,
    client,
    cli,
    operator,
    hub,
    readAuditLog: () => server.readAuditLog(),
    mountKeys,
    trust: (await eventually('the fingerprint', () => cli('keys', 'fingerprint'))).trim(),
    apply: (namespace: string, ...items: object[]) =>
      kubectl(['apply', '--server-side', '-n', namespace, '--filename=-'], {
        apiVersion: 'v1',
        kind: 'List',
        items,
      }),
    restartOperator: async () => {
      await operator.kill()
      // Otherwise the new process would wait for the lease to expire.
      await client.delete(leases, { namespace: NAMESPACE, name: 'tributary-operator' })
      operator.start()
    },
    stop: async () => {
      await Promise.all([operator.kill(), hub.kill()])
      client.close()
      await server.stop()
    },
  }
}
