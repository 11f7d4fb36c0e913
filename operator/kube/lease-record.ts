import type { Lease } from './resources.ts'
import type { ObjectRef, OwnerReference } from './types.ts'

export interface Claim {
  identity: string
  nowMs: number
  durationMs: number
  /** Set on a newly created lease, so that it is garbage-collected with its owner. */
  ownerReferences?: OwnerReference[] | undefined
}

export function getHolder(lease: Lease): string {
  return lease.spec?.holderIdentity ?? ''
}

export function isHeldBy(lease: Lease, identity: string): boolean {
  return getHolder(lease) === identity
}

/** Keeps the resourceVersion of `current`, so that the write fails if another candidate got the lease first. */
export function toAcquiredLease(ref: ObjectRef, current: Lease | undefined, claim: Claim): Lease {
  const now = formatMicroTime(claim.nowMs)
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: current?.metadata ?? {
      name: ref.name,
      namespace: ref.namespace,
      ownerReferences: claim.ownerReferences,
    },
    spec: {
      holderIdentity: claim.identity,
      leaseDurationSeconds: Math.max(1, Math.ceil(claim.durationMs / 1000)),
      acquireTime: now,
      renewTime: now,
      leaseTransitions: current ? (current.spec?.leaseTransitions ?? 0) + 1 : 0,
    },
  }
}

export function toRenewedLease(current: Lease, claim: Claim): Lease {
  return { ...current, spec: { ...current.spec, renewTime: formatMicroTime(claim.nowMs) } }
}

export function toReleasedLease(current: Lease, nowMs: number): Lease {
  const spec = {
    ...current.spec,
    holderIdentity: '',
    leaseDurationSeconds: 1,
    renewTime: formatMicroTime(nowMs),
  }
  return { ...current, spec }
}

/** metav1.MicroTime requires exactly six fractional digits. */
export function formatMicroTime(ms: number): string {
  return new Date(ms).toISOString().replace('Z', '000Z')
}
