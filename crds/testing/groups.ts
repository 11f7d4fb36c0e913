// A budget that protects patients, and a campaign on its data set.
import { API_VERSION } from '../common/names.ts'
import { minimalRound } from './manifests.ts'

export const groupBy = ['patient']

export const budget = (spec: object = {}, name = 'digits'): object => ({
  apiVersion: API_VERSION,
  kind: 'PrivacyBudget',
  metadata: { name },
  spec: { dataset: 'digits', protects: 'Groups', groupBy, epsilon: 8, delta: 1e-6, ...spec },
})

export const round = (rows: object): object =>
  minimalRound({
    evaluation: { split: 'Random' },
    privacy: { guarantee: { type: 'Rows', epsilon: 3, delta: 1e-6, maxRounds: 50, rows } },
  })
