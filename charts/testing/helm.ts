// Runs Helm on the committed chart and parses its output.
import { fileURLToPath } from 'node:url'
import { parse } from 'yaml'
import { runTool } from '#build/tools/tools.ts'

export const CHART = fileURLToPath(new URL('../tributary', import.meta.url))
export const NAMESPACE = 'tributary-system'

/** For hub.address, which is required without a cluster. */
export const ADDRESS = '203.0.113.10:30843'

export interface PodSpec {
  containers: {
    name: string
    image: string
    imagePullPolicy: string
    args: string[]
    env: { name: string; value?: string; valueFrom?: unknown }[]
    resources?: unknown
    securityContext: unknown
  }[]
  volumes: Record<string, unknown>[]
  [field: string]: unknown
}

export interface Rendered {
  apiVersion: string
  kind: string
  metadata: {
    name: string
    namespace?: string
    labels: Record<string, string>
    annotations?: Record<string, string>
  }
  spec?: { template: { metadata: object; spec: PodSpec }; [field: string]: unknown }
  [field: string]: unknown
}

export async function helm(args: string[], values?: object): Promise<string> {
  if (values === undefined) return runTool('helm', args)
  return runTool('helm', [...args, '--values=-'], { input: JSON.stringify(values) })
}

export async function renderChart(
  values: object = { hub: { address: ADDRESS } },
  flags: string[] = [],
): Promise<Rendered[]> {
  const output = await helm(['template', 'tributary', CHART, `--namespace=${NAMESPACE}`, ...flags], values)
  return output
    .split(/^---\n/m)
    .slice(1)
    .map(parseDocument)
}

/** Parsing the CRDs takes longer than rendering the chart, and most values do not change them. */
const parsed = new Map<string, Rendered>()

function parseDocument(text: string): Rendered {
  const object = parsed.getOrInsertComputed(text, () => parse(text) as Rendered)
  return structuredClone(object)
}

/** Renders the chart, without its CRDs, with monitoring enabled and for a cluster that has the Prometheus Operator. */
export async function renderMonitoring(monitoring: object = {}, others: object = {}): Promise<Rendered[]> {
  const values = {
    hub: { address: ADDRESS },
    crds: { install: false },
    monitoring: { enabled: true, ...monitoring },
  }
  return renderChart({ ...values, ...others }, ['--api-versions=monitoring.coreos.com/v1'])
}

export function find(objects: Rendered[], kind: string, name: string): Rendered {
  const found = objects.find((object) => object.kind === kind && object.metadata.name === name)
  if (!found) throw new Error(`no ${kind} ${name}`)
  return found
}

export type Workload = 'operator' | 'hub' | 'agent' | 'agent-fetcher'

export function getPodSpec(objects: Rendered[], component: Workload): PodSpec {
  const kind = { operator: 'Deployment', hub: 'StatefulSet' }[component as string] ?? 'DaemonSet'
  const { spec } = find(objects, kind, `tributary-${component}`)
  if (!spec) throw new Error(`${kind} without spec`)
  return spec.template.spec
}

/** The container's environment; `provided` supplies the variables that Kubernetes would resolve. */
export function getEnvironment(pod: PodSpec, provided: Record<string, string>): Record<string, string> {
  const variables = pod.containers[0]?.env ?? []
  return Object.fromEntries(variables.map(({ name, value }) => [name, value ?? provided[name] ?? '']))
}
