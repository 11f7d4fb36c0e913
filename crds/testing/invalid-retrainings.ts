// EdgeModels with an invalid spec.retraining.
import { minimalModel, type Manifest, type InvalidManifest } from './manifests.ts'

const retraining = (fields: Record<string, unknown>): Manifest =>
  minimalModel({ retraining: { federatedRoundRef: { name: 'digits' }, schedule: '0 2 * * *', ...fields } })

export const retrainings: InvalidManifest[] = [
  {
    name: 'retraining without federatedRoundRef',
    manifest: retraining({ federatedRoundRef: undefined }),
    says: ['spec.retraining.federatedRoundRef', 'Required value'],
  },
  {
    name: 'retraining without schedule or drift',
    manifest: retraining({ schedule: undefined }),
    says: ['spec.retraining', 'retraining requires schedule, drift or both'],
  },
  {
    name: 'a retraining schedule that is not in cron syntax',
    manifest: retraining({ schedule: 'daily' }),
    says: ['spec.retraining.schedule', '"daily"', 'must be a schedule of five fields: minute,'],
  },
  {
    name: 'a drift nodesPercent of 0',
    manifest: retraining({ drift: { nodesPercent: 0 } }),
    says: ['spec.retraining.drift.nodesPercent', 'Invalid value: 0', 'greater than or equal to 1'],
  },
  {
    name: 'drift without nodesPercent',
    manifest: retraining({ drift: {} }),
    says: ['spec.retraining.drift.nodesPercent', 'Required value'],
  },
  {
    name: 'a UTC offset as retraining time zone',
    manifest: retraining({ timeZone: '+01:00' }),
    says: ['spec.retraining.timeZone', '"+01:00"', 'such as Europe/Berlin'],
  },
  {
    name: 'a retraining time zone without a schedule',
    manifest: retraining({ schedule: undefined, drift: { nodesPercent: 20 }, timeZone: 'Europe/Vienna' }),
    says: ['spec.retraining.timeZone', '"Europe/Vienna"', 'requires schedule'],
  },
]
