// Computes the Collecting condition: whether a profile's sensors deliver readings and, if not, why.
import { findConfigError } from '#collection/collector-config.ts'
import { toModelFacts } from '#collection/describe-model.ts'
import { type ModelUse, findMismatch } from '#collection/model-fit.ts'
import { profileProblem, type Reason } from '#crds/problems/problems.ts'
import type { CollectionState } from '#federation/wire/generated/tributary.ts'
import { PROBLEMS } from '#federation/wire/reports/collector-problems.ts'
import { formatClauses } from '#util/text/shorten.ts'
import { hubUnreachable } from '../runtime/conditions.ts'
import type { ConditionState } from '../runtime/conditions.ts'
import type { DeviceProfile, NodeView, PodView } from '../runtime/types.ts'
import { toleratesNode } from './collector-pods.ts'
import { buildNodeConfig } from './agent-access.ts'
import { getDaemonSetName } from './daemon-set.ts'
import type { CollectionView, Models } from './observe.ts'

/** @param selected the nodes and sites that the profile selects */
export function evaluateCollecting(
  profile: DeviceProfile,
  selected: readonly NodeView[],
  collection: CollectionView,
): ConditionState {
  const { nodes = [], sites = [] } = Object.groupBy(selected, ({ site }) => (site ? 'sites' : 'nodes'))
  if (nodes.length === 0 && sites.length > 0) return evaluateSites(sites)
  const ofNodes = evaluateNodes(profile, nodes, collection)
  // Ignore sites without a collector, because the profile may select them only to train on their files.
  return ofNodes.status === 'True' && sites.some(({ site }) => site?.collector === 'Failing')
    ? evaluateSites(sites.filter(({ site }) => site?.collector))
    : ofNodes
}

/** Sites report only whether their collector is running or failing. For an offline site, use its last report. */
function evaluateSites(sites: readonly NodeView[]): ConditionState {
  const {
    Running: running = [],
    Failing: failing = [],
    None: without = [],
  } = Object.groupBy(sites, ({ site }) => site?.collector ?? 'None')
  const clauses = Object.entries({
    'a problem with a sensor or actuator': failing,
    'no profile with sensors': without,
  })
    .filter(([, found]) => found.length > 0)
    .map(([problem, found]) => `${problem}: ${formatList(found.map(({ name }) => name))}`)
  const message = [
    `${sites.length - without.length} of ${sites.length} sites run a collector`,
    ...clauses,
  ].join('; ')
  if (failing.length > 0 || running.length === 0) return falseVerdict('SiteCollectorsFailing', message)
  return { status: 'True', reason: 'Collecting', message }
}

function evaluateNodes(
  profile: DeviceProfile,
  nodes: readonly NodeView[],
  collection: CollectionView,
): ConditionState {
  return (
    checkConfig(profile, nodes, collection) ??
    checkActuators(profile, collection.models) ??
    checkPods(nodes, collection) ??
    evaluateReports(profile, nodes, collection)
  )
}

function evaluateReports(
  profile: DeviceProfile,
  nodes: readonly NodeView[],
  collection: CollectionView,
): ConditionState {
  const { hub } = collection
  if (hub?.kind !== 'known') return hubUnreachable(hub?.message ?? '')
  const { state } = hub
  const problem = checkReportedProblems(state)
  if (problem) return problem
  const expected = countExpectedCollectors(nodes, collection)
  if (state.collectors < expected || state.collectors === 0) {
    const progress = `${state.collectors} of ${expected} collectors have connected to the hub`
    return { status: 'Unknown', ...profileProblem('CollectorsStarting', progress, getDaemonSetName(profile)) }
  }
  if (state.devices === 0) return { status: 'False', ...profileProblem('NoReadings') }
  return { status: 'True', ...profileProblem('Collecting') }
}

export function countExpectedCollectors(nodes: readonly NodeView[], { settings }: CollectionView): number {
  return nodes.filter((node) => node.ready === 'True' && toleratesNode(settings.collector, node)).length
}

export const falseVerdict = (reason: Reason, message: string): ConditionState => ({
  status: 'False',
  reason,
  message,
})

function checkActuators(profile: DeviceProfile, models: Models): ConditionState | undefined {
  return profile.spec.actuators
    ?.map((actuator) => checkModelUse(profile, models, { ...actuator, user: `actuator ${actuator.name}` }))
    .find((failure) => failure !== undefined)
}

/** Checks that the model of an actuator or a report exists and fits its sensor. */
export function checkModelUse(
  { namespace, spec }: DeviceProfile,
  models: Models,
  use: ModelUse & { readonly user: string },
): ConditionState | undefined {
  const { user, model } = use
  const found = models.get(model)
  if (!found) return { status: 'False', ...profileProblem('ModelNotFound', model, namespace, user) }
  const problem = findMismatch(use, toModelFacts(found), spec)
  return problem === undefined ? undefined : falseVerdict('ModelMismatch', `${user}: ${problem}`)
}

/** Ignores nodes that are not Ready, because pods are not expected to run there. */
export function listFailingPods(nodes: readonly NodeView[], { pods }: CollectionView): PodView[] {
  const ready = new Set(nodes.filter((node) => node.ready === 'True').map(({ name }) => name))
  return pods.filter(({ node, reason, deleting }) => ready.has(node) && reason !== '' && !deleting)
}

export function checkPods(
  nodes: readonly NodeView[],
  collection: CollectionView,
): ConditionState | undefined {
  const failing = listFailingPods(nodes, collection)
  if (failing.length === 0) return undefined
  const details = failing.map(({ node, reason, message }) => `${node}: ${reason}: ${message}`).sort()
  return falseVerdict('CollectorsFailing', formatList(details, '; '))
}

/** The condition gets the most frequently reported reason, and its message counts the others. */
function checkReportedProblems({
  problems,
  troubled,
  collectors,
}: CollectionState): ConditionState | undefined {
  const [first] = problems
  if (!first) return undefined
  const counts = Map.groupBy(problems, ({ reason }) => reason)
  const [top, ...others] = [...counts].sort(([, one], [, other]) => other.length - one.length)
  const [topReason = first.reason] = top ?? []
  const details = problems
    .filter(({ reason }) => reason === topReason)
    .map(({ node, source, message }) => `${node}: ${source}: ${message}`)
  const known = PROBLEMS.find((reason) => reason === topReason)
  const rest = others.map(([reason, { length }]) => `${reason} ${length}`)
  const more = rest.length > 0 ? `; other problems: ${formatList(rest)}` : ''
  const text = `${troubled} of ${collectors} collectors: ${formatList(details, '; ')}${more}`
  return falseVerdict(known ?? 'CollectorsFailing', known ? text : `${topReason}: ${text}`)
}

export const MAX_LISTED = 3

export function formatList(all: readonly string[], separator = ', '): string {
  return formatClauses(all, MAX_LISTED, separator)
}

/** Returns a false condition if no node is selected, or if the collectors would reject their configuration. */
export function checkConfig(
  profile: DeviceProfile,
  nodes: readonly NodeView[],
  { models, settings }: CollectionView,
): ConditionState | undefined {
  if (nodes.length === 0) return { status: 'False', ...profileProblem('NoNodesMatched') }
  const error = findConfigError(profile, buildNodeConfig(profile, models, settings.agentProtection))
  return error === undefined ? undefined : falseVerdict('CollectorsFailing', error)
}
