// The jobs of docs/guides/recipes.md: their data, and what their short form must reach. bench/jobs runs the long form.
import * as data from './data.ts'

export interface Job {
  /** The recipe's heading in lower case with dashes, and the name of the model file. */
  readonly name: string
  readonly generate: (site: data.Site) => data.Row[]
  /** Rows per node in the long form. */
  readonly rows: number
  /** Default: csv. */
  readonly format?: 'jsonl' | 'npz'
  /** Bounds of a held-out metric in the short form. An untrained model or a trivial predictor is outside them. */
  readonly goal?: { readonly metric: string; readonly atLeast?: number; readonly atMost?: number }
}

const atLeast = (metric: string, value: number) => ({ metric, atLeast: value })
const atMost = (metric: string, value: number) => ({ metric, atMost: value })
const RMSE = 'rootMeanSquaredError'

export const JOBS: readonly Job[] = [
  {
    name: 'segmentation',
    generate: data.generateMasks,
    rows: 200,
    format: 'npz',
    goal: atLeast('meanIoU', 0.6),
  },
  { name: 'row-anomalies', generate: data.generatePumps, rows: 1000, goal: atMost('loss', 0.1) },
  { name: 'window-anomalies', generate: data.generateOscillation, rows: 1000, goal: atMost('loss', 0.1) },
  { name: 'forecast', generate: data.generateLoad, rows: 1500, goal: atMost(RMSE, 100) },
  { name: 'day-forecast', generate: data.generateLoad, rows: 1500, goal: atMost(RMSE, 150) },
  { name: 'activities', generate: data.generateActivities, rows: 1800, goal: atLeast('macroF1', 0.7) },
  {
    name: 'tokens',
    generate: data.generateSentences,
    rows: 600,
    format: 'jsonl',
    goal: atLeast('macroF1', 0.8),
  },
  { name: 'logistic-regression', generate: data.generateBiopsies, rows: 400, goal: atLeast('accuracy', 0.8) },
  { name: 'regression', generate: data.generateHouses, rows: 400, goal: atLeast('r2', 0.8) },
  { name: 'fraud', generate: data.generatePayments, rows: 3000, goal: atLeast('auc', 0.85) },
  { name: 'statistics', generate: data.generatePayments, rows: 3000 },
  { name: 'evaluation', generate: data.generateBiopsies, rows: 400, goal: atLeast('auc', 0.9) },
  { name: 'recommender', generate: data.generateRatings, rows: 1000, goal: atMost(RMSE, 0.85) },
  { name: 'k-means', generate: data.generatePoints, rows: 500, goal: atMost('loss', 2) },
  { name: 'vae', generate: data.generateSpectra, rows: 1000, format: 'jsonl', goal: atMost('loss', 20) },
  { name: 'survival', generate: data.generatePatients, rows: 2000 },
]
