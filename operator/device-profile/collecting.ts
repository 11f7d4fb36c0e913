// Computes the Collecting condition: whether a profile's sensors deliver readings and, if not, why.
import type { Reason } from '#crds/reasons.ts'
import type { CollectionState } from '#federation/wire/generated/tributary.ts'
import { hubUnreachable } from '#operator/conditions.ts'
import type { Verdict } from '#operator/conditions.ts'
import type { DeviceProfile, NodeView } from '#operator/objects.ts'
import { tolerates } from '#operator/taints.ts'
import { sensorOf, startTrouble, textOfCollection } from './collection.ts'
import type { Models } from './collection.ts'
import { nameOfDaemonSet } from './daemon-set.ts'
import type { Collection } from './observe.ts'

/** Reasons that collectors report; must match the collector's PROBLEMS list. */
const REPORTED = [
  'SourceUnreachable',
  'SecretNotFound',
  'MessagesRefused',
  'ReadingsDropped',
  'ValuesUnavailable',
  'PayloadMismatch',
  'DiskFull',
  'StoreFailed',
  'StoreReplaced',
  'AgentUnreachable',
  'ModelMismatch',
] as const satisfies readonly Reason[]

/** @param nodes the nodes that the profile selects */
export function collecting(
  profile: DeviceProfile,
  nodes: readonly NodeView[],
  collection: Collection,
): Verdict {
  if (nodes.length === 0) return no('NoNodesMatched', 'no node matches spec.nodeSelector')
  const text = textOfCollection(profile, collection.models, collection.settings.agentProtection)
  const unfit = startTrouble(profile, text)
  if (unfit !== undefined) return no('CollectorsFailing', unfit)
  return (
    actuatorTrouble(profile, collection.models) ??
    podTrouble(nodes, collection) ??
    whatTheySay(profile, nodes, collection)
  )
}

function whatTheySay(profile: DeviceProfile, nodes: readonly NodeView[], collection: Collection): Verdict {
  const { hub, settings } = collection
  if (hub?.kind !== 'known') return hubUnreachable(hub?.message ?? '')
  const { state } = hub
  if (!state) {
    const message = 'the hub runs an older release that does not support collector reports'
    return { status: 'Unknown', reason: 'HubOutdated', message }
  }
  const trouble = reportedTrouble(state)
  if (trouble) return trouble
  const { tolerations } = settings.collector
  const expected = nodes.filter(
    ({ ready, taints }) => ready === 'True' && taints.every((taint) => tolerates(tolerations, taint)),
  ).length
  if (state.collectors < expected || state.collectors === 0) {
    const message = `${state.collectors} of ${expected} collectors have connected to the hub; see DaemonSet ${nameOfDaemonSet(profile)}`
    return { status: 'Unknown', reason: 'CollectorsStarting', message }
  }
  if (state.devices === 0) return no('NoReadings', 'no device has sent readings recently')
  return { status: 'True', reason: 'Collecting', message: 'receiving readings from devices' }
}

const no = (reason: Reason, message: string): Verdict => ({ status: 'False', reason, message })

function actuatorTrouble({ namespace, spec }: DeviceProfile, models: Models): Verdict | undefined {
  for (const actuator of spec.actuators ?? []) {
    const { name, model } = actuator
    const found = models.get(model)
    if (!found) {
      const message = `actuator ${name}: EdgeModel ${model} not found in namespace ${namespace}`
      return no('ModelNotFound', message)
    }
    const [input] = found.inputs ?? []
    if (!input) return no('ModelMismatch', `actuator ${name}: EdgeModel ${model} has no inputs`)
    const sensor = sensorOf(actuator, spec)
    const known = new Set(sensor?.properties.map((property) => property.name))
    const missing = input.columns.filter((column) => !known.has(column.name)).map((column) => column.name)
    if (missing.length > 0) {
      const message = `actuator ${name}: EdgeModel ${model} needs ${listed(missing)}, which sensor ${sensor?.name ?? ''} does not provide`
      return no('ModelMismatch', message)
    }
  }
  return undefined
}

/** Ignores pods on nodes that are not Ready, where no pod is expected to run. */
function podTrouble(nodes: readonly NodeView[], { pods }: Collection): Verdict | undefined {
  const ready = new Set(nodes.filter((node) => node.ready === 'True').map(({ name }) => name))
  const failing = pods.filter(({ node, reason, deleting }) => ready.has(node) && reason !== '' && !deleting)
  if (failing.length === 0) return undefined
  const told = failing.map(({ node, reason, message }) => `${node}: ${reason}: ${message}`).sort()
  return no('CollectorsFailing', listed(told, '; '))
}

/** Uses the most frequently reported reason as the condition's reason. */
function reportedTrouble({ problems, troubled, collectors }: CollectionState): Verdict | undefined {
  const [first] = problems
  if (!first) return undefined
  const counts = Map.groupBy(problems, ({ reason }) => reason)
  const [most = first.reason] = [...counts].sort(([, one], [, other]) => other.length - one.length)[0] ?? []
  const told = problems
    .filter(({ reason }) => reason === most)
    .map(({ node, source, message }) => `${node}: ${source}: ${message}`)
  const known = REPORTED.find((reason) => reason === most)
  const text = `${troubled} of ${collectors} collectors: ${listed(told, '; ')}`
  return no(known ?? 'CollectorsFailing', known ? text : `${most}: ${text}`)
}

const SHOWN = 3

function listed(all: readonly string[], between = ', '): string {
  const more = all.length > SHOWN ? `${between}and ${all.length - SHOWN} more` : ''
  return `${all.slice(0, SHOWN).join(between)}${more}`
}
