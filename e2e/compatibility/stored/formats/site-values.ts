// What the samples of a site share: campaigns as a release's operator assigns them, and the state directory.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type { SiteAssignment } from '#federation/sites/documents.ts'
import type * as Refusals from '#site-agent/refusal.ts'
import type * as State from '#site-agent/state.ts'
import type * as Assignments from '#site-agent/testing/assignments.ts'

import type { Load } from '../format.ts'

const GUARANTEE = { epsilon: 3, delta: 1e-5, maxRounds: 2 }
const TASK = { rounds: undefined, training: undefined }
const COLUMNS = [{ name: 'age', binEdges: [0, 50, 100] }]

const withRows = (rows: object) => ({
  evaluation: { split: 'Random' },
  privacy: { guarantee: { type: 'Rows', ...GUARANTEE, rows } },
})

/** Changes to the spec of a FederatedRound. In the recordings of 0.4.0 and 0.5.0, `rows` has `minRows` instead. */
const SPECS = {
  plain: {},
  rows: withRows({ samplingRate: 0.25 }),
  nodes: {
    aggregation: { clipping: { type: 'Adaptive' } },
    privacy: { guarantee: { type: 'Nodes', ...GUARANTEE } },
  },
  masked: {
    completion: { minUpdates: 3 },
    aggregation: { maxSamples: 100 },
    privacy: { secureAggregation: { minMembers: 3 } },
  },
  trainer: { training: undefined, trainer: { type: 'Container', container: { image: 'mine' } } },
  evaluation: { ...TASK, task: { type: 'Evaluation' } },
  statistics: {
    ...TASK,
    modelRef: undefined,
    task: { type: 'Statistics', statistics: { columns: COLUMNS } },
  },
}

const withTrees = (histograms: string) => ({
  completion: { minUpdates: 5 },
  trainer: { type: 'Trees', trees: { histograms, depth: 2 } },
})

/** The kinds of campaign that 0.5.0 added. */
const LATER_SPECS = {
  rate: withRows({ samplingRate: 0.5 }),
  groups: withRows({ samplingRate: 0.5, groupBy: ['patient'] }),
  trees: withTrees('Masked'),
  plainTrees: withTrees('Plain'),
}
const ALL_SPECS = { ...SPECS, ...LATER_SPECS }
type CampaignKind = keyof typeof ALL_SPECS

/** By UID. `terms` replaces some of the terms, whose data set is `visits`. */
export type Campaigns = Readonly<
  Record<string, { kind: CampaignKind; terms?: object } & Pick<SiteAssignment, 'purpose' | 'retrains'>>
>

/** One campaign of each kind that 0.4.0 supports. */
export const EVERY_KIND: Campaigns = Object.fromEntries(
  Object.keys(SPECS).map((kind) => [kind, { kind: kind as CampaignKind }]),
)

export async function assign(load: Load, campaigns: Campaigns): Promise<SiteAssignment[]> {
  const { anAssignment } = await load<typeof Assignments>('site-agent/testing/assignments.ts')
  return Object.entries(campaigns).map(([uid, { kind, terms, ...others }]) => ({
    ...anAssignment(ALL_SPECS[kind], { ...(kind === 'trainer' && { trainer: 'mine' }), ...terms }, uid),
    ...others,
  }))
}

/** Stores the assignments with the sample, so that today's site gets them from an operator of the release. */
export async function writeAssignments(load: Load, folder: string, campaigns: Campaigns): Promise<void> {
  await writeFile(join(folder, 'assignments.json'), JSON.stringify(await assign(load, campaigns)))
}

export async function readAssignments(folder: string): Promise<SiteAssignment[]> {
  return JSON.parse(await readFile(join(folder, 'assignments.json'), 'utf8')) as SiteAssignment[]
}

export async function openState(load: Load, folder: string): Promise<State.SitePaths> {
  const { getSitePaths, prepareState } = await load<typeof State>('site-agent/state.ts')
  const paths = getSitePaths(join(folder, 'state'), {})
  await prepareState(paths)
  return paths
}

export async function getVerdict(load: Load, act: () => unknown): Promise<'allowed' | 'refused'> {
  const { Refusal } = await load<typeof Refusals>('site-agent/refusal.ts')
  try {
    await act()
    return 'allowed'
  } catch (error) {
    if (error instanceof Refusal) return 'refused'
    throw error
  }
}
