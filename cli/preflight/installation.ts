// Waits until Tributary is up, and reads the settings that the operator gives to training pods.
import { LABELS } from '#crds/common/names.ts'
import { DEFAULT_SYSTEM_NAMESPACE } from '#insights/snapshot.ts'
import { sleep } from '#util/sleep.ts'
import { TRUST_CONFIG_MAP } from '#operator/bootstrap/trust.ts'
import { configMaps, type Pod } from '#operator/kube/resources.ts'
import { findOwnContainer } from '#operator/runtime/own-container.ts'
import { toPodView } from '#operator/runtime/views.ts'
import { parseOperatorEnvironment, toPodSettings } from '#operator/settings.ts'
import { readSystem } from '../cluster/system.ts'
import { printNote } from '../output/print.ts'
import type { Installation, Session } from './types.ts'

export async function awaitInstallation(session: Omit<Session, 'system' | 'now'>): Promise<Installation> {
  const { reader, timeout, signal } = session
  const deadline = performance.now() + timeout * 1000
  for (let announced = ''; ;) {
    const found = await readInstallation(reader)
    if (typeof found !== 'string') return found
    if (performance.now() > deadline) throw new Error(`timed out after ${timeout} s waiting for ${found}`)
    if (found !== announced) printNote(`waiting for ${found}`)
    announced = found
    await sleep(2000, signal)
  }
}

/** Returns what is awaited, if Tributary is not up. */
async function readInstallation(reader: Session['reader']): Promise<Installation | string> {
  const { namespace: system = DEFAULT_SYSTEM_NAMESPACE, pods, pinnedVolume } = await readSystem(reader.client)
  const selection = { namespace: system, fieldSelector: `metadata.name=${TRUST_CONFIG_MAP}` }
  const { items, problem } = await reader.listIfAvailable(configMaps, selection)
  const authority = items[0]?.data?.['ca.crt']
  if (problem ?? (authority && !pods)) return { system }
  const operator = findReady(pods as Pod[], 'operator')
  const hub = findReady(pods as Pod[], 'hub')
  if (typeof operator === 'string') return operator
  if (typeof hub === 'string' || !authority) return typeof hub === 'string' ? hub : TRUST_CONFIG_MAP
  const variables = findOwnContainer(operator)?.env?.map(({ name, value = '' }) => [name, value] as const)
  const fromPod = { POD_NAME: operator.metadata.name, POD_NAMESPACE: system }
  const values = parseOperatorEnvironment({ ...Object.fromEntries(variables ?? []), ...fromPod })
  const readingsDir = values.TRIBUTARY_COLLECTOR.storePath
  return { system, settings: toPodSettings(values, authority), readingsDir, pinnedVolume }
}

/** Takes the newest pod, because an upgrade may have changed the settings. */
function findReady(pods: readonly Pod[] | undefined, component: string): Pod | string {
  const own = pods?.filter(({ metadata }) => metadata.labels?.[LABELS.component] === component) ?? []
  const [pod] = own.toSorted((a, b) => toPodView(b).createdAt - toPodView(a).createdAt)
  if (!pod) return `the chart to create the ${component}'s pod`
  const { name, reason, deleting } = toPodView(pod)
  const isReady = !deleting && pod.status?.containerStatuses?.every(({ ready }) => ready)
  return isReady ? pod : `pod ${name} to become ready${reason && ` (${reason})`}`
}
