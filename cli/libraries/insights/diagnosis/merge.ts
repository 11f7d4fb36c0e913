// Merges symptoms into one finding per root cause, in linear time.
import { compareSeverity, type Effect, type Finding, type NodeGroup, toSubjectKey } from '../finding.ts'
import type { Symptom } from './symptom.ts'

/** Among equally severe findings, those that make other statuses unreliable come first. */
const KIND_RANK = { Operator: 0, Hub: 1, DeviceProfile: 2, EdgeModel: 2, FederatedRound: 2, PrivacyBudget: 5 }

/** The most urgent finding comes first. */
export function mergeSymptoms(symptoms: readonly Symptom[]): Finding[] {
  const full = symptoms.find(({ root }) => isOfHub(root, 'DiskFull'))?.root
  const followed = symptoms.map((symptom) =>
    full && isOfHub(symptom.root, 'VolumeAlmostFull') ? { ...symptom, root: full } : symptom,
  )
  return [...Map.groupBy(followed, ({ root }) => root.id).values()].flatMap(merge).sort(compareUrgency)
}

const isOfHub = ({ object, reason }: Finding, wanted: string): boolean =>
  object.kind === 'Hub' && reason === wanted

function merge(symptoms: Symptom[]): Finding[] {
  const roots = symptoms.map(({ root }) => root)
  const [worst] = roots.toSorted((a, b) => compareSeverity(a.severity, b.severity))
  if (!worst) return []
  const affected = new Map<string, Effect>()
  for (const { effect } of symptoms) {
    const key = toSubjectKey(effect.object)
    if (key !== toSubjectKey(worst.object) && !affected.has(key)) affected.set(key, effect)
  }
  const [since] = roots.flatMap((root) => root.since ?? []).sort()
  return [{ ...worst, since, nodes: mergeNodes([worst, ...roots]), affected: [...affected.values()] }]
}

function mergeNodes(roots: Finding[]): NodeGroup[] {
  const groups = [...new Set(roots.flatMap(({ nodes }) => nodes))]
  return [...Map.groupBy(groups, ({ reason }) => reason)].map(([reason, same]) => ({
    reason,
    nodes: [...new Set(same.flatMap(({ nodes }) => nodes))],
    message: same[0]?.message ?? '',
  }))
}

function compareUrgency(a: Finding, b: Finding): number {
  return (
    compareSeverity(a.severity, b.severity) ||
    KIND_RANK[a.object.kind] - KIND_RANK[b.object.kind] ||
    b.affected.length - a.affected.length ||
    compareText(b.since ?? '', a.since ?? '') ||
    compareText(a.id, b.id)
  )
}

const compareText = (a: string, b: string): number => Number(a > b) - Number(a < b)
