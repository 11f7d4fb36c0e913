// What 0.6.0 added to the records of a model and its rollout on the hub.
import { ServedDetails } from '#federation/wire/generated/tributary.ts'
import type * as Agents from '#hub/fleet/agent-states.ts'
import type * as Models from '#hub/models/stored-model.ts'
import type * as Rollout from '#hub/rollout/rollout-file.ts'

import { FILE, type Formats, type Load, MODEL } from '../format.ts'
import { openRollout } from './extended.ts'
import { openHistory } from './hub.ts'
import { MODEL_UID } from './values.ts'

const PROGRESS: Rollout.RolloutRecord['progress'] = {
  stable: 2,
  candidate: {
    version: 3,
    step: 1,
    stepSinceMs: 5000,
    risks: { High: ['edge-a'], Low: ['edge-b', 'edge-c'] },
    clock: { waitingMs: 700, soakingMs: 300, running: 'soakingMs', sinceMs: 6000 },
  },
  refused: [],
}
const REJECTION = { message: 'too large', memoryBytes: 1024, digest: FILE.digest }

const loadModels = async (load: Load) => await load<typeof Models>('hub/models/stored-model.ts')

async function openAgents(load: Load, folder: string): Promise<Agents.AgentStates> {
  const states = new (await load<typeof Agents>('hub/fleet/agent-states.ts')).AgentStates(folder)
  await states.load(0, new Set(['edge-a']))
  return states
}

export const ROLLOUT_RISK_FORMATS: Formats = {
  "rollout.json with a candidate's risks and clock": {
    write: async (load, folder) =>
      await (await openRollout(load, folder)).write({ progress: PROGRESS, baselines: [] }),
    read: async (load, folder) => (await openRollout(load, folder)).progress,
  },
  'agents.json with a prepared version': {
    write: async (load, folder) => {
      const states = await openAgents(load, folder)
      const failure = { failureReason: '', failureMessage: '', failedVersion: 0 }
      const details = { preparedVersion: 3, threads: 2, personal: { round: 4, reason: '', message: '' } }
      const record = { node: 'edge-a', version: 2, digest: FILE.digest, lastReportMs: 7000, ...failure }
      states.report(record, ServedDetails.fromPartial(details))
      await states.save()
    },
    read: async (load, folder) => (await openAgents(load, folder)).of('edge-a').record,
  },
  'admission.json with the digest of a rejected file': {
    write: async (load, folder) => {
      const plan = { ...MODEL, uid: MODEL_UID, storageUri: '', digest: '', servingNodes: [], data: '' }
      const model = await (await loadModels(load)).Model.create(folder, plan)
      await model.saveAdmission({
        outcome: 'Refused',
        reason: 'ModelTooLarge',
        parameterCount: 12,
        ...REJECTION,
      })
    },
    read: async (load, folder) => (await (await loadModels(load)).Model.load(folder, 0))?.admission,
  },
  'history.json with the digest of a rejected file': {
    write: async (load, folder) => {
      const file = await openHistory(load, folder)
      file.update({ uid: MODEL_UID, rejectedSource: { sourceId: 'abcd', ...REJECTION } })
      await file.save()
    },
    read: async (load, folder) => (await openHistory(load, folder)).record,
  },
}
