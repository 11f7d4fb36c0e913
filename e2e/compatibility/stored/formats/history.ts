// The formats in which 0.3.0 keeps a campaign's rounds and outcome: on the hub, in a bucket and in the cluster.
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'

import type * as Records from '#crds/campaign-record/build.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import type * as Campaigns from '#crds/federated-round/federated-round.ts'
import { minimalRound, statisticsRound } from '#crds/testing/manifests.ts'
import type { Fields } from '#crds/validation/schema.ts'
import type * as Validation from '#crds/validation/validate.ts'
import type * as Completed from '#hub/campaigns/completions.ts'
import type * as Log from '#hub/campaigns/round-log/log-file.ts'
import type * as Backlogs from '#hub/export/rounds/backlog.ts'
import type * as Layout from '#hub/export/rounds/layout.ts'
import type * as Rows from '#hub/export/rounds/row.ts'
import type * as Restore from '#operator/federated-round/restore/record.ts'

import { type Format, type Formats, ignore, type Load, STRICT_LOG } from '../format.ts'
import { CAMPAIGN, METRICS } from './values.ts'

const CREATED = '2026-01-01T00:00:00Z'
const ENDED = '2026-01-01T00:00:30.000Z'
const EXPORTED = {
  uid: CAMPAIGN,
  namespace: 'city',
  name: 'traffic-1',
  task: 'Training',
  model: 'traffic',
} as const
const BASELINE = { type: 'Mean', metrics: { loss: 1 } }

export const ROUND: LoggedRound = {
  round: 2,
  attempts: 2,
  updates: 3,
  wanted: 4,
  samples: 90,
  evaluations: 3,
  late: { counted: 1, dropped: 2 },
  metrics: METRICS,
  metricError: 0.01,
  trainingLoss: 0.5,
  clipping: { norm: 1.5, clipped: 1, capped: 2 },
  baseline: BASELINE,
  spread: [{ metric: 'loss', worst: 0.4, median: 0.2, best: 0.1 }],
  startedAt: '2026-01-01T00:00:20.000Z',
  completedAt: ENDED,
  bytesUp: 100,
  bytesDown: 200,
  totalBytesUp: 300,
  totalBytesDown: 400,
  totalSeconds: 20,
  partialTotals: true,
}

const GUARANTEE = {
  type: 'Nodes',
  spentEpsilon: 2,
  spentRounds: 2,
  epsilon: 8,
  delta: 1e-6,
  noiseMultiplier: 3,
}
export const RESULT = {
  round: 2,
  metric: '0.250',
  metricName: 'loss',
  baseVersion: 1,
  modelVersion: 'v2',
  publishedRound: 2,
  best: { round: 2, metricName: 'loss', metrics: METRICS },
  privacy: { guarantee: GUARANTEE },
  initial: { evaluations: 3, metrics: { loss: 0.9 } },
}

const onNode = (value: number) => ({ node: 'edge-a', value })
const COMPLETE = { type: 'Complete', status: 'True', reason: 'RoundsDone', message: '' } as const
export const STATUS: Campaigns.FederatedRoundStatus = {
  ...RESULT,
  conditions: [{ ...COMPLETE, lastTransitionTime: ENDED }],
  evaluation: {
    round: 2,
    evaluations: 3,
    nodes: 3,
    samples: 30,
    metrics: METRICS,
    metricError: 0.01,
    spread: [{ metric: 'loss', worst: onNode(0.4), median: onNode(0.2), best: onNode(0.1) }],
    confusion: [{ label: 'free', predicted: [4, 1] }],
  },
}

const COLUMN = {
  name: 'speed',
  count: 80,
  missing: 4,
  mean: 31.5,
  deviation: 2,
  withheldFromMean: 1,
  histogram: [70],
  below: 3,
  above: 5,
  other: 0,
  suppressed: 2,
  quantiles: [{ quantile: 0.5, value: 30 }],
}
export const STATISTICS_STATUS: Campaigns.FederatedRoundStatus = {
  statistics: {
    nodes: 3,
    rows: 90,
    suppressedRows: 6,
    suppressedShare: 0.1,
    omittedZones: 2,
    columns: [{ ...COLUMN, binEdges: [0, 50] }],
    groups: [{ category: 'north', rows: 40, columns: [{ name: 'speed', count: 40, missing: 0 }] }],
  },
}

export async function parseSpec(
  load: Load,
  { spec } = minimalRound(),
): Promise<Campaigns.FederatedRoundSpec> {
  const { FederatedRoundSpec } = await load<typeof Campaigns>('crds/federated-round/federated-round.ts')
  return FederatedRoundSpec.parse(spec)
}

export async function writeResource(folder: string, kind: string, fields: object): Promise<void> {
  const type = { apiVersion: 'tributary.dev/v1alpha1', kind, metadata: { namespace: 'city', name: 'sample' } }
  await writeFile(join(folder, 'resource.json'), JSON.stringify({ ...type, ...fields }))
}

/** Reads the object as an API server does, which drops the fields that its CRD lacks. */
export async function readResource(load: Load, folder: string): Promise<Fields> {
  const { validate } = await load<typeof Validation>('crds/validation/validate.ts')
  const { object, errors } = validate(
    JSON.parse(await readFile(join(folder, 'resource.json'), 'utf8')) as Fields,
  )
  if (errors.length > 0) throw new Error(errors.join('\n'))
  return object
}

type Recorded = Omit<Records.RecordedCampaign, 'metadata'> & Pick<Records.Progress, 'rounds'>

export async function buildCampaignRecord(
  load: Load,
  { spec, status, rounds }: Recorded,
): Promise<CampaignRecordSpec> {
  const { buildRecord } = await load<typeof Records>('crds/campaign-record/build.ts')
  const labels = { 'tributary.dev/copy-of': 'first' }
  const metadata = { name: 'traffic-1', uid: CAMPAIGN, creationTimestamp: CREATED, labels }
  return buildRecord({ metadata, spec, status }, { nowMs: Date.parse(ENDED), rounds })
}

export async function writeCampaignRecord(load: Load, folder: string, campaign: Recorded): Promise<void> {
  await writeResource(folder, 'CampaignRecord', { spec: await buildCampaignRecord(load, campaign) })
}

async function openCompletions(load: Load, folder: string) {
  const { Completions } = await load<typeof Completed>('hub/campaigns/completions.ts')
  const restore = await load<typeof Restore>('operator/federated-round/restore/record.ts')
  const completions = new Completions(folder, { now: () => 1000, onDropped: ignore })
  await completions.load()
  const identity = restore.identifyCampaign({ ...EXPORTED, spec: await parseSpec(load) } as never)
  return { completions, identity, parseRecord: restore.parseRecord }
}

export function describeCompletion(result: Restore.CampaignResult): Format {
  return {
    write: async (load, folder) => {
      const { completions, identity } = await openCompletions(load, folder)
      const completion = JSON.stringify({ uid: CAMPAIGN, result })
      await completions.save({ ...identity, uid: CAMPAIGN, completion })
    },
    read: async (load, folder) => {
      const { completions, identity, parseRecord } = await openCompletions(load, folder)
      return parseRecord(completions.find(identity))
    },
  }
}

async function openLog(load: Load, folder: string): Promise<Log.RoundLogFile> {
  const { RoundLogFile } = await load<typeof Log>('hub/campaigns/round-log/log-file.ts')
  return await RoundLogFile.open(join(folder, 'rounds.jsonl'))
}

export function describeLog(round: LoggedRound): Format {
  return {
    write: async (load, folder) => (await openLog(load, folder)).append(round),
    read: async (load, folder) => {
      const log = await openLog(load, folder)
      return { rounds: await log.read(0, 9), damagedLines: log.damagedLines }
    },
  }
}

const backlogOptions = (directory: string) => ({ directory, storageUri: 's3://rounds', logger: STRICT_LOG })

async function exportRound(load: Load, round: LoggedRound): Promise<{ key: string; line: string }> {
  const { getFileKey } = await load<typeof Layout>('hub/export/rounds/layout.ts')
  const { toLine } = await load<typeof Rows>('hub/export/rounds/row.ts')
  return { key: getFileKey(EXPORTED, round), line: toLine(EXPORTED, round) }
}

export function describeExport(round: LoggedRound): Format {
  return {
    write: async (load, folder) => {
      const { key, line } = await exportRound(load, round)
      await mkdir(dirname(join(folder, key)), { recursive: true })
      await writeFile(join(folder, key), line)
    },
    // Other programs read the table. The hub must find the file under its key, and keep writing all its columns.
    read: async (load, folder) => {
      const { key, line } = await exportRound(load, round)
      const isSameRound = (await readFile(join(folder, key), 'utf8')).includes(`"round":${round.round},`)
      return { isSameRound, row: JSON.parse(line) as unknown }
    },
  }
}

export const HISTORY_FORMATS: Formats = {
  'completions/': describeCompletion(RESULT),
  'rounds.jsonl': describeLog(ROUND),
  "the round export's position and waiting rounds": {
    write: async (load, folder) => {
      const { Backlog } = await load<typeof Backlogs>('hub/export/rounds/backlog.ts')
      const backlog = new Backlog(EXPORTED, backlogOptions(folder))
      await backlog.advance(1)
      await backlog.keep([ROUND])
    },
    read: async (load, folder) => {
      const { Backlog } = await load<typeof Backlogs>('hub/export/rounds/backlog.ts')
      const [backlog] = await Backlog.loadAll(backlogOptions(folder), () => undefined)
      return (
        backlog && {
          campaign: backlog.campaign,
          exported: backlog.exported,
          rounds: await backlog.readKept(),
        }
      )
    },
  },
  'exported rounds': describeExport(ROUND),
  CampaignRecord: {
    write: async (load, folder) =>
      writeCampaignRecord(load, folder, { spec: await parseSpec(load), status: STATUS, rounds: [ROUND] }),
    read: readResource,
  },
  'CampaignRecord of a Statistics task': {
    write: async (load, folder) => {
      const spec = await parseSpec(load, statisticsRound())
      await writeCampaignRecord(load, folder, { spec, status: STATISTICS_STATUS, rounds: [] })
    },
    read: readResource,
  },
}
