// Invalid values of a data set's report.
import { type InvalidManifest, profileWithSensor } from './manifests.ts'

const withDataset = (fields: object) =>
  profileWithSensor({ actuators: [], datasets: [{ name: 'traffic', ...fields }] })

export const invalidReports: InvalidManifest[] = [
  {
    name: 'a report on files',
    manifest: withDataset({ hostPath: '/srv/x.csv', report: { model: 'traffic' } }),
    says: ['spec.datasets[0].report', 'requires sensor'],
  },
  {
    name: 'a report without a model',
    manifest: withDataset({ sensor: 'segments', report: {} }),
    says: ['spec.datasets[0].report.model'],
  },
]
