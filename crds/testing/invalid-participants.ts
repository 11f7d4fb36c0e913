// FederatedRounds with invalid settings for selecting participants and waiting for them.
import { evaluationRound, minimalRound, type InvalidManifest } from './manifests.ts'
import { PROTECTIONS } from './invalid-privacy.ts'

const withFields = (fields: object) => ({ participants: { profiles: ['gateway'], perRound: 4, ...fields } })

export const participants: InvalidManifest[] = [
  {
    name: 'overProvision without perRound',
    manifest: minimalRound(withFields({ perRound: undefined, overProvision: 1.3 })),
    says: ['spec.participants.overProvision', 'requires perRound'],
  },
  {
    name: 'overProvision below 1',
    manifest: minimalRound(withFields({ overProvision: 0.3 })),
    says: ['spec.participants.overProvision', 'greater than or equal to 1'],
  },
  {
    name: 'overProvision with FedBuff',
    manifest: minimalRound({
      ...withFields({ overProvision: 1.3 }),
      aggregation: { strategy: { type: 'FedBuff', fedBuff: { bufferSize: 2 } } },
    }),
    says: ['spec.participants.overProvision', 'raise participants.perRound'],
  },
  ...Object.entries({ overProvision: 1.3, selection: { type: 'Utility' } }).map(([field, value]) => ({
    name: `${field} in an Evaluation`,
    manifest: evaluationRound(withFields({ [field]: value })),
    says: [`spec.participants.${field}`, 'remove it'],
  })),
  {
    name: 'offlineSeconds below the time that the hub needs to notice a cut link',
    manifest: minimalRound({ completion: { offlineSeconds: 29 } }),
    says: ['spec.completion.offlineSeconds', 'greater than or equal to 30'],
  },
  {
    name: 'readmit without maxRefusals',
    manifest: minimalRound(withFields({ readmit: [{ node: 'edge-1', refusals: 3 }] })),
    says: ['spec.participants.readmit', 'no effect without maxRefusals'],
  },
  {
    name: 'minCharge without a percent sign',
    manifest: minimalRound(withFields({ minCharge: '40' })),
    says: ['spec.participants.minCharge', 'a percentage from 1% to 100%'],
  },
  {
    name: 'a window with a time instead of a schedule',
    manifest: minimalRound(withFields({ windows: [{ schedule: '22:00', durationSeconds: 3600 }] })),
    says: ['spec.participants.windows[0].schedule', 'a schedule of five fields'],
  },
  {
    name: 'a profile that both trains and only evaluates',
    manifest: minimalRound({ evaluators: { profiles: ['gateway'] } }),
    says: ['spec.evaluators.profiles', 'cannot both train and only evaluate'],
  },
  {
    name: 'evaluators beside privacy that are not declared as unprotected',
    manifest: minimalRound({ ...PROTECTIONS.Rows, evaluators: { profiles: ['rig'] } }),
    says: ['spec.evaluators', 'set evaluators.unprotected to true'],
  },
  {
    name: 'mustImprove in a campaign that never publishes',
    manifest: minimalRound({ publish: 'Never', evaluators: { profiles: ['rig'], mustImprove: true } }),
    says: ['spec.evaluators.mustImprove', 'remove it, or change publish'],
  },
  {
    name: 'evaluators of an Evaluation task',
    manifest: evaluationRound({ evaluators: { profiles: ['rig'] } }),
    says: ['spec.evaluators', 'does not use evaluators'],
  },
]
