// Finds the programs that do not have a key's current state. Pure.
import { X509Certificate } from 'node:crypto'
import { HUB_CA_ANNOTATION, LABELS } from '#crds/common/names.ts'
import { certificateId } from '#federation/wire/endpoint.ts'
import type { Trust } from '#federation/wire/generated/tributary.ts'
import { tryCall } from '#util/attempt.ts'
import { type Entries, KEY_KINDS, type KeyName, type Keyring } from '#operator/bootstrap/keyring.ts'
import type { TrustReport } from '#operator/bootstrap/trust.ts'
import type { Pod, Secret } from '#operator/kube/resources.ts'
import { followsTrust } from '#operator/runtime/changed-keys.ts'
import { findImageId, findOwnContainer } from '#operator/runtime/own-container.ts'

export interface Fleet {
  readonly report: TrustReport | undefined
  /** The data of the trust ConfigMap, and when it last changed by the API server's clock. */
  readonly published: Entries
  readonly publishedAt: number
  readonly pods: readonly Pod[]
  readonly readyNodes: ReadonlySet<string>
}

export interface StoredKey extends Keyring {
  readonly name: KeyName
  readonly secret: Secret
  readonly entries: Entries
}

export const isRotating = ({ trusted }: Keyring): boolean => trusted.length > 1

const PROBLEMS = {
  silent: 'has not reported its keys to the hub',
  lacks: 'lacks the newest key',
  predates: 'cannot reload keys, and is older than their last change',
  depends: 'serves a version with the old signature; if this lasts, end its hold or pending rollout',
  retired: 'still trusts a retired key',
} as const

export interface Gap {
  readonly node: string
  readonly isConnected: boolean
  readonly pod: Pod['metadata']
  readonly problem: keyof typeof PROBLEMS
  /** If true, the pod does not reload keys and must be deleted. */
  readonly needsRestart: boolean
}

/** What a pod has loaded. `ids` is undefined if that is unknown. */
interface Loaded {
  readonly ids: readonly string[] | undefined
  readonly signers?: readonly string[] | undefined
  readonly reloads: boolean
}

/** The images that are known to reload keys, and whether the fetcher on the pod's node has yet to report. */
interface Evidence {
  readonly images: ReadonlySet<string>
  readonly isAwaited: boolean
}

const componentOf = (pod: Pod): string => pod.metadata.labels?.[LABELS.component] ?? ''
/** A tag may name different images on different nodes, so the ID comes first. A pod has one once it has started. */
const listImages = (pod: Pod): string[] =>
  [findImageId(pod), findOwnContainer(pod)?.image].flatMap((image) => image ?? [])
const listIds = (name: KeyName, pem = ''): string[] =>
  tryCall(() => KEY_KINDS[name].parseBundle(pem).map(({ id }) => id)) ?? []

/** One line for the operator or the hub if it lags, and one for each pod that does. */
export function describeGaps(key: StoredKey, fleet: Fleet, include = (_: Gap) => true): string[] {
  const gaps = findGaps(key.name, key, fleet).filter(include)
  const lines = gaps.map(({ node, isConnected, pod, problem, needsRestart }) => {
    const fix = needsRestart ? `; run: kubectl delete pod -n ${pod.namespace} ${pod.name}` : ''
    return `node ${node}${isConnected ? '' : ' (offline)'}: ${pod.name} ${PROBLEMS[problem]}${fix}`
  })
  return [findCloudGap(key, fleet) ?? [], lines.sort()].flat().map((line) => `${key.name}: ${line}`)
}

function findCloudGap({ name, ...key }: StoredKey, { report, published }: Fleet): string | undefined {
  if (!report) return 'the operator does not answer; it must be running'
  if (listIds(name, published[KEY_KINDS[name].bundle]).join() !== key.trusted.map(({ id }) => id).join())
    return 'the operator has not published the keys yet'
  if (!report.hub) return 'the hub does not answer; it must be running'
  const isLoaded =
    name === 'signing'
      ? report.hub.signingKey === key.active.id
      : report.hub.certificate === certificateId(new X509Certificate(key.entries['tls.crt'] ?? ''))
  return isLoaded ? undefined : 'the hub does not use the key yet; its kubelet takes about a minute'
}

export function findGaps(name: KeyName, key: Keyring, fleet: Fleet): Gap[] {
  const groups = fleet.report?.hub?.groups ?? []
  const reports = new Map(groups.flatMap(({ nodes, trust }) => nodes.map((node) => [node, trust] as const)))
  const reportOf = (pod: Pod): Trust | undefined => reports.get(pod.spec?.nodeName ?? '')
  const running = fleet.pods.filter(
    (pod) => pod.spec?.nodeName && !['Succeeded', 'Failed'].includes(pod.status?.phase ?? ''),
  )
  // Only fetchers report. Another pod can reload the CAs if it has the image of a fetcher that does.
  const fetchers = running.filter((pod) => componentOf(pod) === 'agent-fetcher')
  const images = new Set(fetchers.filter((pod) => reportOf(pod)?.authorities.length).flatMap(listImages))
  // After a restart of the hub, these nodes have yet to show whether their image reloads.
  const awaited = new Set(
    fetchers.filter((pod) => !reportOf(pod) && followsTrust(pod)).map(({ spec }) => spec?.nodeName),
  )
  return running.flatMap((pod): Gap[] => {
    const loaded = readLoaded(name, pod, reportOf(pod), {
      images,
      isAwaited: awaited.has(pod.spec?.nodeName),
    })
    const isNewer = Date.parse(pod.metadata.creationTimestamp ?? '') > fleet.publishedAt
    const problem = loaded && classify(loaded, key, isNewer)
    if (!problem) return []
    const node = pod.spec?.nodeName ?? ''
    const needsRestart = !loaded.reloads && problem !== 'depends'
    return [{ node, isConnected: fleet.readyNodes.has(node), pod: pod.metadata, problem, needsRestart }]
  })
}

/** Undefined if the pod does not use this key. */
function readLoaded(
  name: KeyName,
  pod: Pod,
  report: Trust | undefined,
  evidence: Evidence,
): Loaded | undefined {
  if (componentOf(pod) === (name === 'signing' ? 'agent' : 'agent-fetcher'))
    return readReported(name, pod, report)
  const variable = findOwnContainer(pod)?.env?.find((each) => each.name === 'TRIBUTARY_HUB_CA')?.value
  if (name === 'signing' || variable === undefined) return undefined
  return inferAuthorities(pod, variable, evidence)
}

function inferAuthorities(pod: Pod, variable: string, { images, isAwaited }: Evidence): Loaded {
  const reloads = followsTrust(pod) && images.has(listImages(pod)[0] ?? '')
  if (!reloads && isAwaited) return { ids: undefined, reloads: followsTrust(pod) }
  return { ids: listIds('hub', reloads ? pod.metadata.annotations?.[HUB_CA_ANNOTATION] : variable), reloads }
}

function readReported(name: KeyName, pod: Pod, report: Trust | undefined): Loaded {
  if (!report) return { ids: undefined, reloads: followsTrust(pod) }
  const [ids, signers] = name === 'signing' ? [report.signingKeys, report.signers] : [report.authorities]
  return ids.length > 0 ? { ids, signers, reloads: followsTrust(pod) } : { ids: undefined, reloads: false }
}

/** @param isNewer whether the pod was created after the keys last changed, so that its variables have them */
function classify(
  { ids, signers = [], reloads }: Loaded,
  { active, next, trusted }: Keyring,
  isNewer: boolean,
): Gap['problem'] | undefined {
  if (!ids && isNewer) return undefined
  if (!ids) return reloads ? 'silent' : 'predates'
  if (!ids.includes((next ?? active).id)) return 'lacks'
  if (ids.some((id) => !trusted.some((key) => key.id === id))) return 'retired'
  return signers.some((id) => id !== active.id) ? 'depends' : undefined
}
