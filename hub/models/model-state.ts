// Describes a model to the operator. Pure.
import { describeUntrained, isUntrained } from '#federation/artifact/untrained.ts'
import { MODEL_FLAGS } from '#federation/wire/released-flags.ts'
import { MAX_IMPORTS } from '#federation/artifact/origin.ts'
import { summarizePrivacy } from '#federation/artifact/privacy.ts'
import { limitFailureMessages } from '#federation/coordinator/nodes/failure-messages.ts'
import type { VersionRecord } from '#federation/coordinator/store/records.ts'
import {
  ModelState_Phase,
  type AgentState,
  type HistoryState,
  type ModelState,
  type ModelVersion,
  type RetentionState,
} from '#federation/wire/generated/tributary.ts'
import { getHighestVersion } from '../recovery/lost-versions.ts'
import { getChangedFile } from './imports/changed-file.ts'
import { limitImports, listImports } from './imports/lineage.ts'
import { getSourceState } from './imports/source-state.ts'
import type { Model } from './stored-model.ts'

const MAX_VERSIONS_SHOWN = 20
const AWAITING_PUSH = {
  reason: 'AwaitingPush',
  message: 'the model has no file yet: set spec.source, or run kubectl tributary push',
}

export function buildModelState(model: Model): ModelState {
  const { base, latest, agents } = model
  return {
    uid: model.plan.uid,
    ...getPhase(model),
    versions: model.versions.slice(-MAX_VERSIONS_SHOWN).reverse().map(toModelVersion),
    agents: [
      ...limitFailureMessages(agents.all().map((agent) => explainIfStranded(model, agent))),
      ...agents.listUnreported(),
    ],
    servingNodeCount: model.plan.servingNodes.length,
    parameterCount: countParameters(model),
    rollout: model.rollout?.state,
    places: model.exportQueue?.states ?? [],
    drift: base && { version: base.version, ...agents.drift(base.digest, model.plan.driftLimit) },
    history: buildHistoryState(model),
    source: getSourceState(model),
    changedFile: getChangedFile(model),
    retention: getRetentionState(model),
    createdUnixMs: model.createdUnixMs,
    ...MODEL_FLAGS,
    ...(latest?.format && { format: latest.format }),
  }
}

export function buildHistoryState(model: Model): HistoryState {
  const { uid, revision, lost } = model.history.record
  const { reason = '', message = '' } = model.pending ?? {}
  // A recovered version is stored a moment before the history drops it.
  const stored = new Set(model.versions.map(({ version }) => version))
  const lostVersions = lost
    .map(({ version }) => version)
    .filter((version) => !stored.has(version))
    .sort((a, b) => b - a)
    .slice(0, MAX_VERSIONS_SHOWN)
  const imports = limitImports(listImports(model), MAX_IMPORTS.status)
  return {
    uid,
    revision,
    highestVersion: getHighestVersion(model.known),
    lostVersions,
    awaitsPlan: !model.isConfirmed,
    reason,
    message,
    ...(imports.length > 0 && { imports: JSON.stringify(imports) }),
  }
}

function getRetentionState({ versions, pruned, volumeWarning = '' }: Model): RetentionState {
  return { stored: versions.length, pruned: pruned.length, volumeWarning }
}

function countParameters({ base, admission }: Model): number {
  return base?.parameterCount ?? admission?.parameterCount ?? 0
}

function explainIfStranded(model: Model, agent: AgentState): AgentState {
  if (!model.strandedNodes.has(agent.node)) return agent
  const { candidate = 0, stable = model.latest?.version ?? 0 } = model.rollout?.state ?? {}
  const remedy = `restore the hub's volume, or add ${agent.version} to spec.recovery.skipVersions to roll back`
  const failureMessage = `keeps version ${agent.version}, which the hub has lost and this agent cannot upload: ${remedy}`
  return { ...agent, failureReason: 'HubDataLost', failureMessage, failedVersion: candidate || stable }
}

function getPhase(model: Model): Pick<ModelState, 'phase' | 'reason' | 'message'> {
  const { admission, admissionError, pending } = model
  const inPhase = (phase: ModelState_Phase, { reason, message } = { reason: '', message: '' }) => ({
    phase,
    reason,
    message,
  })
  if (pending) return inPhase(ModelState_Phase.UNREACHABLE, pending)
  if (model.isFrozen) return inPhase(ModelState_Phase.ADMITTING)
  if (admission?.outcome === 'Ready') return inPhase(ModelState_Phase.READY)
  if (admission) return inPhase(ModelState_Phase.REFUSED, admission)
  if (admissionError) return inPhase(ModelState_Phase.UNREACHABLE, admissionError)
  return inPhase(ModelState_Phase.ADMITTING, model.plan.storageUri === '' ? AWAITING_PUSH : undefined)
}

export function unknownModel(uid: string): ModelState {
  const phase = ModelState_Phase.UNKNOWN
  const empty = { reason: '', message: '', versions: [], agents: [], parameterCount: 0, places: [] }
  return { uid, phase, ...empty, ...MODEL_FLAGS, retention: { stored: 0, pruned: 0, volumeWarning: '' } }
}

export function toModelVersion(record: VersionRecord): ModelVersion {
  const { version, digest, size, parentDigest, createdMs, campaign, round, metrics, participants, samples } =
    record
  const { tflite, tfliteOmission, coverage } = record
  const quantization = record.quantization && JSON.stringify(record.quantization)
  const from = { campaign, round, metrics, participants, samples, tflite, tfliteOmission, quantization }
  const { origin, warning } = record
  const imported = origin && {
    origin: { type: origin.type, uri: origin.uri ?? '', digest: origin.digest },
    warning,
  }
  const privacy = record.privacy && { privacy: JSON.stringify(summarizePrivacy(record.privacy)) }
  return {
    version,
    digest,
    size,
    parentDigest,
    createdUnixMs: createdMs,
    ...imported,
    ...from,
    coverage,
    ...privacy,
    ...(isUntrained(record) && { untrained: describeUntrained(record.untrained ?? []) }),
  }
}

/**
 * The stage changes with admission, source errors, new versions, exports and a gate's counters. Agent reports do not
 * change it. The counters change only when the rollout reconciles, which `throttleMs` already limits.
 */
export function getModelStage(model: Model): string {
  const { admission, admissionError, latest, rollout, exportQueue, pending, isConfirmed, isFrozen } = model
  const { step, reason, gates } = rollout?.state ?? {}
  const recovery = [isConfirmed, isFrozen, pending?.reason, model.history.record.revision]
  return JSON.stringify([
    admission?.outcome,
    admissionError?.reason,
    latest?.version,
    model.versions.filter(isUntrained).length,
    step,
    reason,
    gates,
    exportQueue?.states,
    recovery,
    getSourceState(model),
    getChangedFile(model),
    getRetentionState(model),
  ])
}
