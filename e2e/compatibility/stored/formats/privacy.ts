// The records on which clipping and differential privacy depend. A reader that loses one of them spends privacy twice.
import type * as Accounts from '#crds/privacy-budget/account.ts'
import type { Entry, PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import type * as Released from '#edge-agent/trainer/privacy/releases.ts'
import type * as Rejected from '#federation/coordinator/campaign/rejections.ts'
import type * as NoiseKeys from '#federation/coordinator/merging/noise-key.ts'
import type * as Plans from '#federation/coordinator/plan/protection.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import type * as Settings from '#federation/privacy/settings.ts'
import type * as Ledgers from '#operator/privacy-budget/ledger.ts'
import type { PrivacyBudgetResource } from '#operator/runtime/custom-resources.ts'

import type { Format, Formats, Load } from '../format.ts'
import { createCampaign, createRound, loadCampaign, loadRound, UPDATE } from './campaign.ts'
import { readResource, writeResource } from './history.ts'
import { CAMPAIGN, METRICS } from './values.ts'

const CLAIM = {
  dataset: 'roads',
  epsilon: 8,
  delta: 1e-6,
  maxRounds: 20,
  metric: { name: 'loss', maximum: 10 },
}
const NODES_PROTECTION: Settings.Protection = {
  clipping: { type: 'Fixed', maximumNorm: 1 },
  guarantee: { type: 'Nodes', ...CLAIM, noiseMultiplier: 3.109375 },
}
export const ROWS_PROTECTION = {
  maxSamples: 500,
  secureAggregation: { minMembers: 3, maxChange: 0.5 },
  guarantee: {
    type: 'Rows',
    ...CLAIM,
    noiseMultiplier: 1.5,
    metricNoiseMultiplier: 9,
    maximumNorm: 1,
    minRows: 1000,
    batchSize: 8,
    epochs: 1,
    holdoutFraction: 0.2,
    split: 'Tail',
    seed: 1,
  },
} satisfies Settings.Protection

export const BUDGET: PrivacyBudgetSpec = { dataset: 'roads', protects: 'Rows', epsilon: 50, delta: 1e-6 }
export const ENTRY = {
  createdAt: '2026-01-01T00:00:00Z',
  model: 'traffic',
  reserved: 5,
  spent: 3,
  lastRound: 2,
}
const NODES = { type: 'Nodes', noiseMultiplier: 8 } as const
export const ROWS = {
  noiseMultiplier: 1.5,
  samplingRate: 0.01,
  stepsPerRound: 100,
  evaluationNoiseMultiplier: 9,
}
const ENTRIES: Entry[] = [
  { ...ENTRY, campaign: 'running', uid: 'u1', mechanism: NODES, lastRun: 'run-7' },
  { ...ENTRY, campaign: 'ended', uid: 'u2', mechanism: { type: 'Rows', ...ROWS }, closed: 'Unconfirmed' },
]

const SIZES = { training: 800, heldOut: 200 }
export const EVALUATION = {
  round: 2,
  parametersDigest: 'merged',
  samples: 200,
  metrics: METRICS,
  columns: 'c1',
}

export async function openReleases(load: Load, folder: string): Promise<Released.Releases> {
  return new (await load<typeof Released>('edge-agent/trainer/privacy/releases.ts')).Releases(
    folder,
    CAMPAIGN,
  )
}

async function openRejections(load: Load, directory: string): Promise<Rejected.Rejections> {
  const { Rejections } = await load<typeof Rejected>(
    'libraries/federation/coordinator/campaign/rejections.ts',
  )
  const rejections = new Rejections({ directory, rounds: new Map([2, 3].map((round) => [round, {}])) })
  await rejections.load()
  return rejections
}

async function getVerdict(check: Promise<void>): Promise<string> {
  return await check.then(
    () => 'allowed',
    (error: unknown) => (error as { reason: string }).reason,
  )
}

export function describePlan(protection: Settings.Protection): Format {
  return {
    write: async (load, folder) => {
      const { serializeProtection } = await load<typeof Settings>('libraries/federation/privacy/settings.ts')
      const { training } = campaignPlan()
      const transfer = `{"protection":${serializeProtection(protection)}}`
      await createCampaign(load, folder, { training: training && { ...training, transfer } })
    },
    read: async (load, folder) => {
      const { getProtection } = await load<typeof Plans>(
        'libraries/federation/coordinator/plan/protection.ts',
      )
      return getProtection((await loadCampaign(load, folder)).plan)
    },
  }
}

export function describeAccount(entries: Entry[], spec = BUDGET): Format {
  return {
    write: async (load, folder) => {
      const { planAccountWrite } = await load<typeof Ledgers>('operator/privacy-budget/ledger.ts')
      const { accountCurve } = await load<typeof Accounts>('crds/privacy-budget/account.ts')
      const curve = [...accountCurve(spec.protects, { entries: entries.slice(0, 1) }, 'spent')]
      const folded = { campaigns: 2, rounds: 3, createdUntil: '2025-12-01T00:00:00Z', curve }
      const [write] = planAccountWrite({ uid: 'budget-1', spec } as never, { entries, folded })
      await writeResource(folder, 'PrivacyBudget', { spec, account: write?.account })
    },
    // The epsilons show that the stored curve and mechanisms still mean the same loss.
    read: async (load, folder) => {
      const { toBudget, isTooNew } = await load<typeof Ledgers>('operator/privacy-budget/ledger.ts')
      const { accountEpsilon, formatEpsilon } = await load<typeof Accounts>('crds/privacy-budget/account.ts')
      const budget = toBudget((await readResource(load, folder)) as unknown as PrivacyBudgetResource, [])
      const getEpsilon = (counted: 'reserved' | 'spent'): string =>
        formatEpsilon(accountEpsilon(budget.spec, budget.ledger, counted), 4)
      const epsilons = { reserved: getEpsilon('reserved'), spent: getEpsilon('spent') }
      return { account: budget.account, isTooNew: isTooNew(budget), epsilons }
    },
  }
}

export const PRIVACY_FORMATS: Formats = {
  'the plan of a campaign with a Nodes guarantee': describePlan(NODES_PROTECTION),
  'the plan of a campaign with a Rows guarantee': describePlan(ROWS_PROTECTION),
  "a PrivacyBudget's account": describeAccount(ENTRIES),
  'noise-key.json': {
    write: async (load, folder) => {
      const { loadOrCreateNoiseKey } = await load<typeof NoiseKeys>(
        'libraries/federation/coordinator/merging/noise-key.ts',
      )
      const round = await createRound(load, folder)
      await round.save('commit', { closedMs: 7000, updates: [{ ...UPDATE, through: 'east/offer' }] })
      await loadOrCreateNoiseKey(round, () => Buffer.from('a sample key'.padEnd(32, '.')))
    },
    read: async (load, folder) => {
      const { readNoiseKey } = await load<typeof NoiseKeys>(
        'libraries/federation/coordinator/merging/noise-key.ts',
      )
      return Buffer.from((await readNoiseKey(await loadRound(load, folder))) ?? []).toString()
    },
  },
  'rejections/': {
    write: async (load, folder) => {
      const rejections = await openRejections(load, folder)
      for (const round of [2, 3])
        await rejections.add('a', {
          round,
          digest: `update-${round}`,
          reason: 'UpdateInvalid',
          message: 'NaN',
        })
    },
    read: async (load, folder) => {
      const rejections = await openRejections(load, folder)
      return { summaries: [...rejections.byNode.values()], recent: rejections.listRecent() }
    },
  },
  'releases.json': {
    write: async (load, folder) => {
      const releases = await openReleases(load, folder)
      await releases.pinSizes(SIZES)
      await releases.recordDivergence(1)
      await releases.recordTraining(2)
      await releases.recordEvaluation(EVALUATION)
    },
    read: async (load, folder) => {
      const releases = await openReleases(load, folder)
      const sizes = [{ ...SIZES, training: 801 }, { ...SIZES, heldOut: 201 }, SIZES]
      return {
        evaluation: await releases.findEvaluation(EVALUATION.round, EVALUATION.parametersDigest),
        rounds: await Promise.all([1, 2, 3].map(async (round) => getVerdict(releases.checkTraining(round)))),
        sizes: await Promise.all(sizes.map(async (each) => getVerdict(releases.pinSizes(each)))),
      }
    },
  },
}
