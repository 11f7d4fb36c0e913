// Adds an evaluators' profile to a campaign folder, and writes a job whose test set serves that profile.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { minimalProfile } from '#crds/testing/manifests.ts'
import { generateRows, type Job, REGRESSION, toCsv, train, writeJob } from './job-folder.ts'

export const CENTER_LABELS = { 'tributary.dev/evaluator': 'true' }
export const CENTER_DATASET = { name: 'digits', hostPath: '/srv/center/rows.csv', labelColumns: ['label'] }
export const TEST_ROWS = generateRows(REGRESSION.row, 2000, 40)
export const EVALUATED = { ...train('MeanSquaredError', 0.02), evaluators: { profiles: ['center'] } }

export function writeCenter(dir: string, spec: object = {}): void {
  const own = { nodeSelector: { matchLabels: CENTER_LABELS }, datasets: [CENTER_DATASET], ...spec }
  writeFileSync(join(dir, 'center.json'), JSON.stringify(minimalProfile(own, 'center')))
}

/** @param center overrides for the evaluators' profile */
export function writeEvaluatedJob(folder: string, job: Partial<Job> = {}, center: object = {}): void {
  const files = { 'test.csv': toCsv(TEST_ROWS) }
  writeJob(folder, { ...REGRESSION, rounds: { fit: EVALUATED }, files, ...job })
  writeCenter(folder, center)
}
