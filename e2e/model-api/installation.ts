// A real API server with the chart, and the operator and the hub in this process. No kubelet or controller runs, so
// this file does their part: it aggregates roles and points the Service at the operator.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { vi } from 'vitest'
import {
  ADDRESS,
  CHART,
  getEnvironment,
  getPodSpec,
  helm,
  NAMESPACE,
  renderChart,
} from '#charts/testing/helm.ts'
import { createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { type ApiServer, startApiServer } from '#e2e/cluster/api-server.ts'
import type { HubOptions } from '#hub/options.ts'
import { operatorToken } from '#hub/testing/fakes.ts'
import { startTestHub, type TestHub } from '#hub/testing/harness.ts'
import { findFreePorts } from '#local/free-ports.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { parseOperatorEnvironment } from '#operator/settings.ts'
import { type RunningOperator, startOperator } from '#operator/start.ts'
import { Registry } from 'prom-client'
import { createProgram } from '#cli/program.ts'
import { startTestCompiler } from '#hub/testing/compiler.ts'

const SOURCE_URI = 'configmap://digits-model/model.onnx'
export const SOURCE_FILE = new URL('../../examples/digits/model.onnx', import.meta.url)
export const POD = 'tributary-operator-0'
const IN_NAMESPACE = `--namespace=${NAMESPACE}`

export interface Installation {
  readonly server: ApiServer
  readonly kubectl: Kubectl
  readonly hub: TestHub
  readonly apiPort: number
  readonly startOperator: () => Promise<RunningOperator>
}

/** The caller starts the operator. */
export async function install(): Promise<Installation> {
  const server = await startApiServer()
  const kubectl = createKubectl(server)
  const target = [IN_NAMESPACE, '--create-namespace', `--kubeconfig=${server.kubeconfig}`]
  await helm(['install', 'tributary', CHART, ...target], { hub: { address: ADDRESS } })
  const [hubPort = 0, apiPort = 0] = await findFreePorts(2)
  const tokenFile = join(server.folder, 'token')
  await writeFile(tokenFile, operatorToken)
  const account = `system:serviceaccount:${NAMESPACE}:tributary-operator`
  const environment = parseOperatorEnvironment({
    ...getEnvironment(getPodSpec(await renderChart(), 'operator'), {
      POD_NAME: POD,
      POD_NAMESPACE: NAMESPACE,
    }),
    TRIBUTARY_HUB_ADDRESS: `127.0.0.1:${hubPort}`,
    TRIBUTARY_HEALTH_PORT: '0',
    TRIBUTARY_API_PORT: String(apiPort),
    TRIBUTARY_TOKEN_FILE: tokenFile,
    KUBECONFIG: await server.kubeconfigFor(account, ['system:serviceaccounts']),
  })
  const start = (): Promise<RunningOperator> =>
    startOperator(environment, { ...createHarness(), registry: new Registry() })
  // The first start creates the hub's certificate.
  await (await start()).stop()
  const hub = await startHub(kubectl, hubPort)
  const spec = { type: 'ExternalName', externalName: '127.0.0.1', clusterIP: '', clusterIPs: null }
  await kubectl(['patch', 'service/tributary-api', IN_NAMESPACE, `--patch=${JSON.stringify({ spec })}`])
  return { server, kubectl, hub, apiPort, startOperator: start }
}

async function startHub(kubectl: Kubectl, port: number): Promise<TestHub> {
  const json = await kubectl(['get', 'secret/tributary-hub-tls', IN_NAMESPACE, '--output=jsonpath={.data}'])
  const data = JSON.parse(json) as Record<'tls.crt' | 'tls.key', string>
  const options: Partial<HubOptions> = {
    port,
    tls: { certificate: atob(data['tls.crt']), key: atob(data['tls.key']) },
    // A hub closes its compiler, so each start needs a new one.
    get compiler() {
      return startTestCompiler()
    },
  }
  const hub = await startTestHub(options)
  hub.files.set(SOURCE_URI, await readFile(SOURCE_FILE))
  return hub
}

/** Returns the kubeconfig of a client-certificate user with Tributary's part of a default role in one namespace. */
export async function addUser(
  { server, kubectl }: Installation,
  { name, role, namespace }: { name: string; role: 'view' | 'edit'; namespace: string },
): Promise<string> {
  const selector = `app.kubernetes.io/name=tributary,rbac.authorization.k8s.io/aggregate-to-${role}=true`
  const parts = await kubectl([
    'get',
    'clusterroles',
    `--selector=${selector}`,
    '--output=jsonpath={.items[*].metadata.name}',
  ])
  // Binding a group shows that the user's groups reach the operator's access review.
  const group = `${namespace}-${role}`
  for (const part of parts.split(' ')) {
    const binding = ['rolebinding', `${group}-${part}`, `--clusterrole=${part}`, `--group=${group}`]
    await kubectl(['create', ...binding, `--namespace=${namespace}`])
  }
  const kubeconfig = await server.kubeconfigFor(name, [group])
  await kubectl([
    'config',
    'set-context',
    '--current',
    `--namespace=${namespace}`,
    `--kubeconfig=${kubeconfig}`,
  ])
  return kubeconfig
}

export interface Outcome {
  status: number
  output: string
  errors: string
}

/** Runs the CLI in this process, one command at a time. `outcome` fills while the command runs. */
export async function runTributary(
  args: readonly string[],
  outcome: Outcome = { status: 0, output: '', errors: '' },
): Promise<Outcome> {
  using _output = vi
    .spyOn(process.stdout, 'write')
    .mockImplementation((text) => Boolean((outcome.output += String(text))))
  using _errors = vi
    .spyOn(process.stderr, 'write')
    .mockImplementation((text) => Boolean((outcome.errors += String(text))))
  const dependencies = { entry: new URL(import.meta.url), environment: {}, now: () => 0, random: () => 0 }
  await createProgram(dependencies).parseAsync(args, { from: 'user' })
  outcome.status = Number(process.exitCode ?? 0)
  process.exitCode = undefined
  return outcome
}
