// Turns a rollout command into a merge patch of spec.rollout. Pure. Throws if the current state forbids the command.
import type { EdgeModelSpec, EdgeModelStatus } from './edge-model.ts'
import type { Rollout } from './rollout.ts'
import { RECOVERY_REASONS } from './recovery.ts'

export type Action = 'abort' | 'reject' | 'retry' | 'promote' | 'undo'

export interface ActionFlags {
  version?: number
  full?: boolean
}

interface Model {
  readonly metadata: { readonly name: string; readonly generation?: number | undefined }
  readonly spec: EdgeModelSpec
  readonly status?: EdgeModelStatus | undefined
}

export interface Change {
  /** A null value removes the field. */
  readonly patch: object
  readonly summary: string
}

interface RolloutState {
  readonly spec: Rollout
  readonly status: NonNullable<EdgeModelStatus['rollout']>
  readonly model: Model
  /** Request ID. It differs from the ID of every earlier retry or promotion. */
  readonly id: number
}

/** Maximum length of spec.rollout.reject.versions. */
const MAX_REJECTED = 64
/** Maximum length of status.versions. */
const MAX_LISTED = 10

export function planChange(action: Action, model: Model, flags: ActionFlags): Change {
  if (action === 'undo' && flags.version !== undefined) {
    requireVersion(model, flags.version)
    const patch = { ...clearRejections(model.spec.rollout, flags.version), version: flags.version }
    return {
      patch,
      summary: `pinned version ${flags.version}; remove spec.rollout.version to roll out newer ones`,
    }
  }
  return { abort, reject, retry, promote, undo }[action](readRolloutState(model), flags)
}

function readRolloutState(model: Model): RolloutState {
  const { metadata, status } = model
  const spec = model.spec.rollout
  if (!spec)
    throw new Error('the EdgeModel has no spec.rollout; use `rollout undo --version` to pin a version')
  if (!status?.rollout) throw new Error('the EdgeModel has no rollout status yet; see `kubectl describe`')
  const { generation = 0 } = metadata
  // The generation alone is not unique: it restarts at 1 when the object is restored from a backup.
  const id = Math.max(generation, spec.retry?.id ?? 0, spec.promote?.id ?? 0) + 1
  return { spec, status: status.rollout, model, id }
}

function requireVersion({ status = {} }: Model, version: number): void {
  const listed = status.versions?.map((each) => each.version) ?? []
  if (listed.includes(version)) return
  if (listed.length === 0) throw new Error('the EdgeModel has no version yet; see `kubectl describe`')
  const known = `the newest are ${listed.join(', ')}`
  if (status.history?.lostVersions?.includes(version))
    throw new Error(`the hub has lost version ${version}, and no node has uploaded it; ${known}`)
  // The version may be too old to be listed in the status; only the hub can check it.
  if (listed.length === MAX_LISTED && version < Math.min(...listed)) return
  const newest = Math.max(...listed)
  if (version > newest) throw new Error(`version ${version} does not exist; the newest is ${newest}`)
  const isLimited = status.conditions?.some(({ type }) => type === 'HistoryLimited')
  throw new Error(`version ${version} does not exist${isLimited ? ', or was pruned' : ''}; ${known}`)
}

/** During recovery the status is frozen, and the hub discards any retry or promotion when it restores the rollout. */
function requireNoRecovery({ status }: Model): void {
  const found = status?.conditions?.find(({ reason }) => RECOVERY_REASONS.some((each) => each === reason))
  if (found)
    throw new Error(
      `the EdgeModel is stalled with ${found.reason}; retry after it has recovered: ${found.message}`,
    )
}

function requireCandidate({ status }: RolloutState): number {
  if (status.candidateVersion === undefined) throw new Error('no rollout is in progress')
  return status.candidateVersion
}

function requireNoPin({ spec }: RolloutState, remedy: string): void {
  if (spec.version !== undefined)
    throw new Error(`spec.rollout.version pins version ${spec.version}; ${remedy}`)
}

/** Returns a patch that clears any retry or promotion of the version. */
function clearRolloutRequests(spec: Rollout, version: number): object {
  return {
    ...(spec.retry?.version === version && { retry: null }),
    ...(spec.promote?.version === version && { promote: null }),
  }
}

/** Returns a patch that clears any abort or rejection of the version. */
function clearRejections(spec: Rollout | undefined, version: number): object {
  const versions = spec?.reject?.versions.filter((each) => each !== version) ?? []
  return {
    ...(spec?.abort?.version === version && { abort: null }),
    ...(spec?.reject && { reject: versions.length > 0 ? { versions } : null }),
  }
}

function abort(current: RolloutState): Change {
  const version = requireCandidate(current)
  return {
    patch: { ...clearRolloutRequests(current.spec, version), abort: { version } },
    summary: `abort of version ${version} requested`,
  }
}

function reject(current: RolloutState, { version = 0 }: ActionFlags): Change {
  const { spec, status, model } = current
  requireVersion(model, version)
  if (spec.version === version) requireNoPin(current, 'pin another version with `rollout undo --version`')
  if (version === status.stableVersion && status.previousVersion === undefined)
    throw new Error(`no stable version before ${version} is known; pin one with \`rollout undo --version\``)
  // Truncating is safe, because the hub remembers a rejection after its version leaves this list.
  const versions = [...new Set([...(spec.reject?.versions ?? []), version])].slice(-MAX_REJECTED)
  return {
    patch: { ...clearRolloutRequests(spec, version), reject: { versions } },
    summary: `rejection of version ${version} requested`,
  }
}

function retry(current: RolloutState, flags: ActionFlags): Change {
  const { spec, status, model, id } = current
  requireNoRecovery(model)
  const { stableVersion = 0, refusedVersions = [] } = status
  const version = flags.version ?? refusedVersions.findLast((each) => each > stableVersion)
  if (version === undefined)
    throw new Error(`no version newer than the stable version ${stableVersion} was rejected`)
  requireVersion(model, version)
  requireNoPin(current, 'remove the field first')
  if (version <= stableVersion)
    throw new Error(`version ${version} is not newer than the stable version ${stableVersion}`)
  if (status.candidateVersion !== undefined)
    throw new Error(`the rollout of version ${status.candidateVersion} is in progress; abort it first`)
  const patch = {
    ...clearRolloutRequests(spec, version),
    ...clearRejections(spec, version),
    retry: { version, id },
  }
  return { patch, summary: `retry of version ${version} requested` }
}

function promote(current: RolloutState, { full }: ActionFlags): Change {
  const { spec, status, model, id } = current
  if (spec.paused && !full) return { patch: { paused: false }, summary: 'rollout resumed' }
  requireNoRecovery(model)
  const version = requireCandidate(current)
  const step = full ? null : Number.parseInt(status.step ?? '1', 10)
  const summary = `promotion of version ${version} ${step === null ? 'to all nodes' : `past step ${step}`} requested`
  return { patch: { promote: { version, step, id }, ...(spec.paused && { paused: false }) }, summary }
}

function undo(current: RolloutState): Change {
  const { candidateVersion, stableVersion = 0, previousVersion = 0 } = current.status
  if (candidateVersion !== undefined) return abort(current)
  const { patch, summary } = reject(current, { version: stableVersion })
  return { patch, summary: `${summary}; the fleet rolls back to version ${previousVersion}` }
}
