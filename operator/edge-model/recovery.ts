// The status is the second copy of a model's history: the hub is compared with it and recovered from it. It must therefore never be
// overwritten from a hub that may have lost data. Pure.
import type { EdgeModelStatus } from '#crds/edge-model.ts'
import { RECOVERY_REASONS } from '#crds/recovery.ts'
import { digestOf } from '#federation/wire/digest.ts'
import {
  type HistoryState,
  type ModelState,
  ModelState_Phase as Phase,
} from '#federation/wire/generated/tributary.ts'
import type { ModelHistory } from '#federation/wire/model-history.ts'
import type { Verdict } from '#operator/conditions.ts'
import type { EdgeModel } from '#operator/objects.ts'
import { toSortedJson } from '#operator/sorted-json.ts'
import type { Observation } from './decision.ts'

/** ModelPlan.history. */
export function planHistory({ spec }: EdgeModel, status: EdgeModelStatus): string {
  const { history, versions = [], rollout, parameterCount = 0 } = status
  const { adopt, discard, skipVersions = [] } = spec.recovery ?? {}
  const planned: ModelHistory = {
    uid: history?.uid,
    revision: history?.revision ?? 0,
    highestVersion: history?.highestVersion ?? 0,
    versions: versions.map(({ version, digest, createdAt }) => ({
      version,
      digest,
      createdMs: Date.parse(createdAt),
    })),
    parameterCount,
    stable: rollout?.stableVersion,
    previous: rollout?.previousVersion,
    refused: rollout?.refusedVersions ?? [],
    dataDigest: digestOf(Buffer.from(toSortedJson([spec.inputs, spec.outputs]))),
    adopt,
    discard,
    skipVersions,
  }
  return JSON.stringify(planned)
}

/** Undefined unless the model waits for a recovery or for a person's decision about one. */
export function recoveryVerdict({ hub, model }: Observation): Verdict | undefined {
  if (hub.kind !== 'known') return undefined
  const { history } = hub.state
  const reason = RECOVERY_REASONS.find((each) => each === history?.reason)
  if (reason && history) return { status: 'False', reason, message: history.message }
  const newest = model.status?.versions?.[0]?.version
  if (newest === undefined || !isBehind(hub.state, model.status)) return undefined
  const finding =
    hub.state.phase === Phase.UNKNOWN
      ? 'has no record of this EdgeModel'
      : 'has an older record of this EdgeModel'
  const message = `the hub ${finding}, whose status lists version ${newest}; nodes keep serving what they have`
  return { status: 'False', reason: 'HubDataLost', message }
}

/** Once the hub has the plan, it reports by itself what is missing. */
function isBehind({ phase, history }: ModelState, status: EdgeModelStatus | undefined): boolean {
  if (phase === Phase.UNKNOWN) return true
  if (!history?.awaitsPlan) return false
  const { revision = 0, highestVersion = status?.versions?.[0]?.version ?? 0 } = status?.history ?? {}
  return history.revision < revision || history.highestVersion < highestVersion
}

/** The hub has started, and has not yet compared its volume with the status. */
export function isHubUnconfirmed({ hub }: Observation): boolean {
  return hub.kind === 'known' && hub.state.history?.awaitsPlan === true
}

export function historyStatus(history: HistoryState | undefined): Pick<EdgeModelStatus, 'history'> {
  if (!history || history.uid === '') return {}
  const { uid, revision, highestVersion, lostVersions } = history
  return { history: { uid, revision, highestVersion, ...(lostVersions.length > 0 && { lostVersions }) } }
}
