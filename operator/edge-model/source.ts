// Reports what became of spec.source once the model has versions. None of this affects Ready. Pure.
import { type EdgeModelStatus, parseConfigMapUri } from '#crds/edge-model/edge-model.ts'
import { modelProblem } from '#crds/problems/problems.ts'
import { getSourceId } from '#federation/artifact/origin.ts'
import { ModelState_Phase as Phase, type SourceState } from '#federation/wire/generated/tributary.ts'
import type { ModelHistory } from '#federation/wire/reports/model-history.ts'
import type { ConditionInput, ConditionState } from '../runtime/conditions.ts'
import { conditionEvents, type StatusEvent } from '../runtime/status-events.ts'
import type { Observation } from './types.ts'

type ModelView = Pick<Observation, 'model' | 'hub'>

const TYPE = 'SourceImported'
const STATUS_BY_REASON = {
  Imported: 'True',
  AlreadyInLineage: 'True',
  Importing: 'Unknown',
  SourceUnreachable: 'False',
  SourceRejected: 'False',
  SourceNotRead: 'False',
} as const
const IMPORTING: ConditionState = {
  status: 'Unknown',
  reason: 'Importing',
  message: 'the hub is reading the file',
}

export function buildSourceStatus({ hub, model }: ModelView): Pick<EdgeModelStatus, 'source'> {
  if (hub.kind !== 'known' || hub.state.phase === Phase.UNKNOWN) return {}
  const { source } = model.spec
  if (!source) return {}
  const { digest = '', version = 0 } = findSourceState({ hub, model }) ?? {}
  return {
    source: { id: getSourceId(source), ...(digest !== '' && { digest }), ...(version > 0 && { version }) },
  }
}

/** Without a current state from the hub, the last condition stays, so that a rejection survives a loss of the volume. */
export function buildSourceConditions(observed: ModelView, hasState: boolean): ConditionInput[] {
  const { hub, model } = observed
  if (!model.spec.source) return []
  if (hub.kind !== 'known' || !hasState) {
    const last = model.status?.conditions?.find(({ type }) => type === TYPE)
    return last ? [{ ...toCondition(last), type: TYPE }] : []
  }
  if (hub.state.versions.length === 0) return []
  const state = findSourceState(observed)
  return [{ ...(state ? toCondition(state) : IMPORTING), type: TYPE }]
}

/**
 * Returns SourceCurrent=False if the file in the model's source ConfigMap has changed. While the hub's state is
 * unknown, returns the previous condition.
 */
export function buildChangedFileConditions({ hub, model }: ModelView, hasState: boolean): ConditionInput[] {
  const { source } = model.spec
  const configMap = source && parseConfigMapUri(source.storageUri)
  if (!configMap) return []
  const condition = { type: 'SourceCurrent', status: 'False', reason: 'ConfigMapChanged' } as const
  if (hub.kind !== 'known' || !hasState) {
    const last = model.status?.conditions?.find(({ type }) => type === condition.type)
    return last ? [{ ...condition, message: last.message }] : []
  }
  const file = hub.state.changedFile
  if (file?.sourceId !== getSourceId(source)) return []
  // Tell the user which edit imports the changed file: a new revision, or a new digest if the spec pins the old one.
  const edit =
    (source.digest ?? file.digest) === file.digest
      ? `revision to ${file.unusedRevision}`
      : `digest to ${file.digest}`
  const edits = [edit, ...(file.needsForce && !source.force ? ['force to true'] : [])]
  return [{ ...condition, ...modelProblem('ConfigMapChanged', configMap.name, configMap.key, edits) }]
}

export function findRejectedSource({ source, conditions }: EdgeModelStatus): ModelHistory['rejectedSource'] {
  const rejection = conditions?.find(({ type, reason }) => type === TYPE && reason === 'SourceRejected')
  return source && rejection && { sourceId: source.id, message: rejection.message }
}

export function isImportPending({ conditions = [] }: EdgeModelStatus): boolean {
  return conditions.some(({ type, status }) => type === TYPE && status === 'Unknown')
}

export function sourceEvents(before: EdgeModelStatus | undefined, after: EdgeModelStatus): StatusEvent[] {
  const newest = before?.versions?.[0]?.version ?? 0
  const warnings = (after.versions ?? []).flatMap(({ version, warning }): StatusEvent[] =>
    warning && version > newest
      ? [{ type: 'Warning', reason: 'VersionUntrained', note: `v${version}: ${warning}` }]
      : [],
  )
  // The same reason for another source is a new event.
  const earlier = before?.source?.id === after.source?.id ? before?.conditions : []
  const own = after.conditions?.filter(({ type }) => type === TYPE)
  return [...warnings, ...conditionEvents('EdgeModel', earlier, own)]
}

/** The hub's state may still describe the previous source. */
function findSourceState({ hub, model: { spec } }: ModelView): SourceState | undefined {
  const state = hub.kind === 'known' ? hub.state.source : undefined
  return spec.source && state?.id === getSourceId(spec.source) ? state : undefined
}

function toCondition({ reason, message }: Pick<SourceState, 'reason' | 'message'>): ConditionState {
  if (!Object.hasOwn(STATUS_BY_REASON, reason)) return { ...IMPORTING, message: `${reason}: ${message}` }
  const known = reason as keyof typeof STATUS_BY_REASON
  return { status: STATUS_BY_REASON[known], reason: known, message }
}
