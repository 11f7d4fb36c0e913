/*
 * Compares three ways to train an example: each node alone, all data pooled, and federated.
 * node examples/compare.ts digits [--seeds 1,2,3]
 * The seed determines the shared test set, the split across nodes and all shuffling. Exits with code 1 if, for any
 * seed, the federated model does not beat every node and baseline, or is more than one point below the pooled model.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import type { BaselineResult } from '#simulation/baselines.ts'
import { publishModel, type Samples } from '#training/index.ts'

import { type Campaign, openExample, readSamples, runBaselines, type TestSamples } from './campaign.ts'
import { prepare as prepareCounts } from './counts/log.ts'
import { prepare as prepareDigits } from './digits/samples.ts'
import { alignRight, percent, renderPlot, formatTable } from './plot.ts'
import type { PreparedData, PrepareRequest } from './prepared.ts'
import { predict, computeScores } from './scores.ts'
import { prepare as prepareTraffic } from './traffic/samples.ts'

interface Example {
  readonly prepare: (request: PrepareRequest) => PreparedData
  /** The metric that the goals apply to. Default: accuracy. */
  readonly metric?: 'macroF1'
  /** Predictors that need no training, by name. A model has to beat them. */
  readonly baselines: Readonly<Record<string, (test: TestSamples) => Int32Array>>
}

const predictMajority = (test: Samples): Int32Array => {
  const counts = new Map<number, number>()
  for (const label of test.y) counts.set(label, (counts.get(label) ?? 0) + 1)
  const [most = 0] = [...counts].sort(([, a], [, b]) => b - a)[0] ?? []
  return new Int32Array(test.count).fill(most)
}

const predictNoChange = ({ lastKnown }: TestSamples): Int32Array => Int32Array.from(lastKnown ?? [])

const EXAMPLES: Readonly<Record<string, Example>> = {
  counts: { prepare: prepareCounts, baselines: { 'no change': predictNoChange } },
  digits: { prepare: prepareDigits, baselines: { 'most frequent class': predictMajority } },
  traffic: {
    prepare: prepareTraffic,
    metric: 'macroF1',
    baselines: { 'most frequent class': predictMajority, 'no change': predictNoChange },
  },
}
const NODES = ['edge-1', 'edge-2', 'edge-3', 'edge-4']
const TOLERANCE = 0.01

interface Line {
  readonly name: string
  readonly accuracy: number
  readonly balancedAccuracy: number
  readonly macroF1: number
}

export interface Comparison {
  readonly seed: number
  readonly metric: 'accuracy' | 'macroF1'
  readonly results: readonly BaselineResult[]
  readonly lines: readonly Line[]
}

export async function compare(example: string, seed: number, campaign: Campaign): Promise<Comparison> {
  const { prepare, baselines, metric = 'accuracy' } = getExample(example)
  const outDir = mkdtempSync(join(tmpdir(), `tributary-${example}-`))
  try {
    const data = prepare({ nodes: NODES, outDir, seed })
    const test = await readSamples(campaign, data.test.path)
    const lines: Line[] = Object.entries(baselines).map(([name, guess]) => ({
      name,
      ...computeScores(test, guess(test)),
    }))
    const results = await runBaselines(campaign, data, seed)
    const { manifest } = campaign.compiled
    for (const { name, parameters } of results) {
      const model = await publishModel(campaign.model, manifest, parameters)
      const predicted = await predict(model, test, manifest.input.shape.slice(1))
      lines.push({ name: formatRunName(name), ...computeScores(test, predicted) })
    }
    return { seed, metric, results, lines }
  } finally {
    rmSync(outDir, { recursive: true, force: true })
  }
}

/** Lists unmet goals. The federated model must beat all other lines, and may trail the pooled model by one point. */
export function listShortfalls({ seed, metric, lines }: Comparison): string[] {
  const federated = lines.find(({ name }) => name === 'federated')?.[metric] ?? NaN
  return lines.flatMap(({ name, [metric]: value }) => {
    const isPooled = name === 'pooled'
    if (name === 'federated' || (isPooled ? federated >= value - TOLERANCE : federated > value)) return []
    const relation = isPooled ? 'within 1 point of' : 'above'
    return [`seed ${seed}: federated ${percent(federated)} is not ${relation} ${name} ${percent(value)}`]
  })
}

async function main(): Promise<void> {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: { seeds: { type: 'string', default: '1,2,3' } },
  })
  const [example = ''] = positionals
  const seeds = values.seeds.split(',').map(Number)
  getExample(example)
  const campaign = await openExample(example)
  const { rounds, training } = campaign.spec
  print(
    `${example}: every model trains for ${rounds} rounds of ${training.epochs} epochs; accuracy on the common test set`,
  )
  const comparisons: Comparison[] = []
  for (const seed of seeds) {
    const comparison = await compare(example, seed, campaign)
    comparisons.push(comparison)
    showComparison(comparison)
  }
  showMeans(comparisons)
  const shortfalls = comparisons.flatMap(listShortfalls)
  const claim = `federated ${comparisons[0]?.metric} is within 1 point of pooled and above all others, for each seed`
  print(shortfalls.length === 0 ? `\nShown: ${claim}.` : `\nNot shown:\n${shortfalls.join('\n')}`)
  process.exitCode = shortfalls.length === 0 ? 0 : 1
}

export function showComparison({ seed, results, lines }: Comparison): void {
  const series = results.map(({ name, metrics }) => ({ name: formatRunName(name), values: metrics }))
  print(
    `\nSeed ${seed}\n\n${formatTable(series)}\n\n${renderPlot(series.toReversed())}\n\n${formatScores(lines)}`,
  )
}

function showMeans(comparisons: readonly Comparison[]): void {
  const names = comparisons[0]?.lines.map(({ name }) => name) ?? []
  const means = names.map((name, index): Line => {
    const mean = (pick: (line: Line) => number): number =>
      comparisons.reduce((sum, { lines }) => sum + pick(lines[index] ?? NO_LINE), 0) / comparisons.length
    return {
      name,
      accuracy: mean((line) => line.accuracy),
      balancedAccuracy: mean((line) => line.balancedAccuracy),
      macroF1: mean((line) => line.macroF1),
    }
  })
  print(`\nMean over seeds ${comparisons.map(({ seed }) => seed).join(', ')}\n\n${formatScores(means)}`)
}

const NO_LINE: Line = { name: '', accuracy: NaN, balancedAccuracy: NaN, macroF1: NaN }

function formatScores(lines: readonly Line[]): string {
  return alignRight([
    ['', 'accuracy', 'balanced accuracy', 'macro F1'],
    ...lines.map((line) => [line.name, ...[line.accuracy, line.balancedAccuracy, line.macroF1].map(percent)]),
  ])
}

function formatRunName(name: string): string {
  return NODES.includes(name) ? `${name} alone` : name
}

function getExample(name: string): Example {
  const example = EXAMPLES[name]
  if (example) return example
  throw new RangeError(`example ${JSON.stringify(name)}: expected one of ${Object.keys(EXAMPLES).join(', ')}`)
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

if (import.meta.main) await main()
