// Checks invariants throughout a run. Observes the operator's committed writes in the order of their responses.
import { FINALIZER, LABELS } from '#crds/common/names.ts'
import type { ProxiedRequest } from '#operator/kube/testing/fault-rules.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import type { ScriptedHub } from '#operator/testing/scripted-hub.ts'
import { parsePath } from './tracker.ts'

interface Body {
  kind?: string
  metadata?: Partial<KubeObject['metadata']>
  preconditions?: { uid?: string }
  status?: { phase?: string; tiers?: { zone: string; epoch: number }[] }
  items?: KubeObject[] | null
}

const ACTIVE_PHASES = ['Training', 'Merging', 'Evaluating']

export class InvariantChecker {
  readonly #hub: ScriptedHub
  readonly violations = new Set<string>()
  /** UIDs of objects that were seen with the operator's finalizer. */
  readonly #withFinalizer = new Set<string>()
  /** Each object's latest phase, by UID. The version is stored too, because a fault may cause stale reads. */
  readonly #phases = new Map<string, { version: number; phase: string }>()
  /** The highest epoch seen in a status, by object UID and zone. */
  readonly #epochs = new Map<string, number>()
  /** Pods that were created and not yet deleted. */
  readonly #pods = new Set<string>()

  constructor(hub: ScriptedHub) {
    this.#hub = hub
  }

  onResponse(request: ProxiedRequest, answer: { status: number; body: Buffer }): void {
    if (answer.status >= 300) return
    const committed = parseBody(answer.body)
    for (const object of (committed.items ?? [committed]) as Body[]) this.onObject(object)
    const { resource, name, subresource } = parsePath(request.path)
    if (request.method === 'GET' || resource === 'events') return
    const sent = parseBody(request.body)
    if (resource === 'pods') this.#podWritten(request.method, name, sent)
    if (subresource === 'status' && sent.metadata?.resourceVersion === undefined) {
      this.violations.add(`status of ${resource} was written without a resourceVersion`)
    }
    if (subresource === '' && committed.metadata?.deletionTimestamp !== undefined)
      this.#checkFinalizerRemoval(committed)
  }

  onObject({ metadata, status }: Body): void {
    const uid = metadata?.uid ?? ''
    if (metadata?.finalizers?.includes(FINALIZER)) this.#withFinalizer.add(uid)
    for (const { zone, epoch } of status?.tiers ?? []) {
      const key = `${uid}/${zone}`
      this.#epochs.set(key, Math.max(epoch, this.#epochs.get(key) ?? 0))
    }
    const version = Number(metadata?.resourceVersion)
    if (status?.phase === undefined || version < (this.#phases.get(uid)?.version ?? 0)) return
    this.#phases.set(uid, { version, phase: status.phase })
  }

  /** Called before the hub receives a plan for this object. `opens` is true if the plan opens a round. */
  onPlan(uid: string, opens: boolean): void {
    if (!this.#withFinalizer.has(uid))
      this.violations.add('hub received a plan for an object without a finalizer')
    if (opens && !ACTIVE_PHASES.includes(this.#phases.get(uid)?.phase ?? ''))
      this.violations.add('hub received a round before the status recorded it')
  }

  #podWritten(method: string, name: string, sent: Body): void {
    if (method === 'POST') this.#podCreated(sent)
    if (method !== 'DELETE') return
    this.#pods.delete(name)
    if (sent.preconditions?.uid === undefined)
      this.violations.add('pod was deleted without a UID precondition')
  }

  #podCreated({ metadata }: Body): void {
    this.#pods.add(metadata?.name ?? '')
    const owner = metadata?.ownerReferences?.find(({ controller }) => controller === true)
    if (!owner) this.violations.add('pod was created without a controller owner reference')
    const { [LABELS.zone]: zone, [LABELS.epoch]: epoch } = metadata?.labels ?? {}
    if (zone !== undefined && Number(epoch) > (this.#epochs.get(`${owner?.uid}/${zone}`) ?? 0))
      this.violations.add('edge controller was created before the status recorded its epoch')
  }

  #checkFinalizerRemoval({ kind, metadata }: Body): void {
    if (metadata?.finalizers?.includes(FINALIZER)) return
    const uid = metadata?.uid ?? ''
    if (this.#hub.campaigns.has(uid) || this.#hub.models.has(uid))
      this.violations.add(`finalizer of ${kind ?? ''} was removed while the hub still held its data`)
    if (kind === 'FederatedRound' && this.#pods.size > 0)
      this.violations.add('finalizer of FederatedRound was removed before its pods were deleted')
  }
}

function parseBody(body: Buffer): Body {
  return body.length === 0 ? {} : (JSON.parse(body.toString('utf8')) as Body)
}
