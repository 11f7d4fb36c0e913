// Detects that the hub has lost model history. The status keeps a second copy of that history, which is used to check
// and recover the hub. Never overwrite this copy with data from a hub that may be incomplete. Pure.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { RECOVERY_REASONS } from '#crds/edge-model/recovery.ts'
import { modelProblem } from '#crds/problems/problems.ts'
import { tryParseJson } from '#util/attempt.ts'
import { computeDigest } from '#util/digest.ts'
import {
  type HistoryState,
  type ModelState,
  ModelState_Phase as Phase,
} from '#federation/wire/generated/tributary.ts'
import { ModelHistory } from '#federation/wire/reports/model-history.ts'
import type { ConditionState } from '../runtime/conditions.ts'
import type { EdgeModel } from '../runtime/types.ts'
import { toSortedJson } from '#util/sorted-json.ts'
import { findRejectedSource } from './source.ts'
import type { Observation } from './types.ts'

/** Builds the JSON for ModelPlan.history. */
export function serializeHistory({ spec }: EdgeModel, status: EdgeModelStatus): string {
  const { history, versions = [], rollout, parameterCount = 0 } = status
  const { adopt, discard, skipVersions = [] } = spec.recovery ?? {}
  const planned: ModelHistory = {
    uid: history?.uid,
    revision: history?.revision ?? 0,
    highestVersion: history?.highestVersion ?? 0,
    imports: history?.imports,
    rejectedSource: findRejectedSource(status),
    versions: versions.map(({ version, digest, createdAt }) => ({
      version,
      digest,
      createdMs: Date.parse(createdAt),
    })),
    parameterCount,
    stable: rollout?.stableVersion,
    previous: rollout?.previousVersion,
    refused: rollout?.refusedVersions ?? [],
    dataDigest: computeDigest(Buffer.from(toSortedJson([spec.inputs, spec.outputs]))),
    adopt,
    discard,
    skipVersions,
  }
  return JSON.stringify(planned)
}

/** Returns undefined unless the model is waiting for a recovery or for the user's decision about a recovery. */
export function evaluateRecovery({ hub, model }: Observation): ConditionState | undefined {
  if (hub.kind !== 'known') return undefined
  const { history } = hub.state
  const reason = RECOVERY_REASONS.find((each) => each === history?.reason)
  if (reason && history) return { status: 'False', reason, message: history.message }
  const newest = model.status?.versions?.[0]?.version
  if (newest === undefined || !isHubBehind(hub.state, model.status)) return undefined
  return { status: 'False', ...modelProblem('HubDataLost', hub.state.phase !== Phase.UNKNOWN, newest) }
}

/** Compares the hub's state with the status. Once the hub has the plan, it reports lost versions itself. */
function isHubBehind({ phase, history }: ModelState, status: EdgeModelStatus | undefined): boolean {
  if (phase === Phase.UNKNOWN) return true
  if (!history?.awaitsPlan) return false
  const { revision = 0, highestVersion = status?.versions?.[0]?.version ?? 0 } = status?.history ?? {}
  return history.revision < revision || history.highestVersion < highestVersion
}

/** Whether the hub has restarted and not yet compared its volume with the status. */
export function isHubUnconfirmed({ hub }: Observation): boolean {
  return hub.kind === 'known' && hub.state.history?.awaitsPlan === true
}

export function buildHistoryStatus(history: HistoryState | undefined): Pick<EdgeModelStatus, 'history'> {
  if (!history || history.uid === '') return {}
  const { uid, revision, highestVersion, lostVersions } = history
  const imports = parseImports(history.imports)
  const lists = { ...(lostVersions.length > 0 && { lostVersions }), ...(imports && { imports }) }
  return { history: { uid, revision, highestVersion, ...lists } }
}

function parseImports(text = 'null'): ModelHistory['imports'] {
  return ModelHistory.shape.imports.safeParse(tryParseJson(text)).data
}
