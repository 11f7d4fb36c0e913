// Gives each request, watch event and hub call a key made of its action, object and occurrence. Plans use the key to
// target the same operation in every run.
import { LABELS } from '#crds/common/names.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { LANE_LABEL } from './test-env.ts'
import type { Lane } from './test-env.ts'
import type { ProxiedRequest, WatchedEvent } from '#operator/kube/testing/fault-rules.ts'
import type { Mask } from './mask.ts'

export interface ParsedPath {
  resource: string
  name: string
  subresource: string
}

/** `/apis/GROUP/VERSION[/namespaces/NS]/RESOURCE[/NAME[/SUBRESOURCE]]`, or `/api/v1/…`. */
export function parsePath(path: string): ParsedPath {
  const [plain = ''] = path.split('?')
  const parts = plain.split('/').filter((part) => part !== '')
  const rest = parts.slice(parts[0] === 'api' ? 2 : 3)
  const isNamespaced = rest[0] === 'namespaces' && rest.length > 2
  const [resource = '', name = '', subresource = ''] = isNamespaced ? rest.slice(2) : rest
  return { resource, name, subresource }
}

export class Tracker {
  readonly #lane: Lane
  readonly #counts = new Map<string, number>()
  /** Stable aliases by pod name. A training pod's alias is its node. A controller's alias is its zone and epoch. */
  readonly #pods = new Map<string, string>()
  /** All keys assigned so far, in order. */
  readonly seen: { kind: 'write' | 'read' | 'event' | 'call'; key: string }[] = []

  constructor(lane: Lane) {
    this.#lane = lane
  }

  request({ method, path, body }: ProxiedRequest): string {
    const { resource, name, subresource } = parsePath(path)
    const object = method === 'POST' ? parseObjectName(body) : name
    if (resource === 'pods' && method === 'POST') this.#registerPod(object, body.toString('utf8'))
    const parts = [resource, this.#stableName(resource, object), subresource].filter((part) => part !== '')
    const key = this.#next(`${method} ${parts.join('/')}`)
    if (resource !== 'events') this.seen.push({ kind: method === 'GET' ? 'read' : 'write', key })
    return key
  }

  event({ type, object }: WatchedEvent): string {
    const kind = object.kind ?? ''
    const name = object.metadata?.name ?? ''
    if (kind === 'Pod') this.#registerPod(name, JSON.stringify(object))
    const key = this.#next(`${type} ${kind} ${this.#stableName(kind === 'Pod' ? 'pods' : kind, name)}`)
    if (type !== 'BOOKMARK') this.seen.push({ kind: 'event', key })
    return key
  }

  call(method: string, detail: string): string {
    const key = this.#next(detail === '' ? method : `${method} ${detail}`)
    this.seen.push({ kind: 'call', key })
    return key
  }

  #next(name: string): string {
    const count = (this.#counts.get(name) ?? 0) + 1
    this.#counts.set(name, count)
    return `${name} #${String(count)}`
  }

  #registerPod(pod: string, text: string): void {
    const { metadata } = JSON.parse(text) as Partial<KubeObject>
    const { [LABELS.zone]: zone, [LABELS.epoch]: epoch } = metadata?.labels ?? {}
    const node = this.#lane.nodes.find((each) => text.includes(`"${each}"`))
    if (zone !== undefined) this.#pods.set(pod, `controller-${zone}-${epoch}`)
    else if (node !== undefined) this.#pods.set(pod, node)
  }

  #stableName(resource: string, name: string): string {
    const alias = resource === 'pods' ? (this.#pods.get(name) ?? name) : name
    return alias.replace(`-${this.#lane.name}`, '')
  }
}

function parseObjectName(body: Buffer): string {
  const object = JSON.parse(body.toString('utf8')) as { metadata?: { name?: string } }
  return object.metadata?.name ?? ''
}

/** Rewrites the operator's cluster-wide requests to cover only one namespace and one lane's nodes. */
export function confine({ namespace, lane }: Mask): (path: string) => string {
  return (path) => {
    const { resource } = parsePath(path)
    if (path.includes('/namespaces/')) return path
    const select = (parameter: string, selector: string): string =>
      `${path}${path.includes('?') ? '&' : '?'}${parameter}=${encodeURIComponent(selector)}`
    if (resource === 'nodes') return select('labelSelector', `${LANE_LABEL}=${lane}`)
    if (resource === 'namespaces') return select('fieldSelector', `metadata.name=${namespace}`)
    return path.replace(`/${resource}`, `/namespaces/${namespace}/${resource}`)
  }
}
