// Decides which nodes `helm test` runs on, which it skips, and which make it fail. Pure.
import type { LabelSelector } from '#crds/common/kubernetes.ts'
import { classifyReadiness } from '#crds/problems/nodes/classify.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import type { Toleration } from '../kube/resources.ts'
import { findObstacle } from '../pods/taints.ts'
import { matchesSelector } from '../runtime/selector.ts'
import type { NodeView } from '../runtime/types.ts'

export interface TestSelection {
  readonly selector: LabelSelector
  readonly tolerations: readonly Toleration[]
  /** How many nodes train in a round. */
  readonly trainers: number
}

export interface NodeChoice {
  readonly selected: readonly string[]
  readonly skipped: readonly string[]
  readonly problems: readonly string[]
}

/** Kubernetes sets taints with this prefix itself, for faults such as disk pressure. */
const FAULT_TAINT = 'node.kubernetes.io/'
const HOSTNAME = 'kubernetes.io/hostname'

/** A faulty node fails the test only if too few others are usable, because a large fleet always has offline nodes. */
export function chooseNodes(
  all: readonly NodeView[],
  { selector, tolerations, trainers }: TestSelection,
): NodeChoice {
  const matching = all.filter(({ labels }) => matchesSelector(selector, labels))
  const requirements = selector.matchExpressions ?? []
  const isChosen = requirements.some(({ key }) => key === HOSTNAME)
  const chooseAgain = isChosen
    ? ' To test on other nodes, run `helm upgrade` with --reuse-values --set listNodes=true.'
    : ''
  if (matching.length === 0) {
    const labels = requirements.map(({ key, operator, values = [] }) => [key, operator, ...values].join(' '))
    const remedy = chooseAgain || ' Label the edge nodes.'
    return { selected: [], skipped: [], problems: [`No node matches "${labels.join(', ')}".${remedy}`] }
  }
  const states = matching.map((node) => ({ name: node.name, ...checkNode(node, tolerations) }))
  const selected = states.filter(({ why }) => why === undefined).map(({ name }) => name)
  const unusable = states.filter(({ why }) => why !== undefined)
  const fails = ({ isFault }: (typeof states)[number]): boolean =>
    selected.length === 0 || (isFault === true && selected.length < trainers)
  const describe = ({ name, why }: (typeof states)[number]): string => `${name}: ${why}.`
  return {
    selected,
    skipped: unusable.filter((state) => !fails(state)).map(describe),
    problems: unusable.filter(fails).map((state) => describe(state) + chooseAgain),
  }
}

function checkNode(node: NodeView, tolerations: readonly Toleration[]): { why?: string; isFault?: boolean } {
  const obstacle = findObstacle(node, tolerations)
  if (obstacle && 'taint' in obstacle) {
    const { key } = obstacle.taint
    if (key.startsWith(FAULT_TAINT))
      return { why: `Kubernetes has given the node the taint ${key}`, isFault: true }
    return { why: `the node has the taint ${key}, which the chart's agent.tolerations does not tolerate` }
  }
  if (obstacle) return { why: toStatusCause({ reason: 'NodeNotReady', ...obstacle }).message }
  const outage = classifyReadiness(node)
  return outage ? { why: `${toStatusCause(outage).message}. Check its power and network`, isFault: true } : {}
}
