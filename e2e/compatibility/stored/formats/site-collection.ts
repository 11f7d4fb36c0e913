// The formats that 0.6.0 adds for a site with a collector. List them in ../formats.ts when that release is recorded.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type { ModelFacts } from '#federation/sites/model-facts.ts'
import type * as Acceptances from '#site-agent/collection/acceptance.ts'
import type { ActiveVersion } from '#site-agent/collection/rules.ts'
import type * as Sources from '#site-agent/description/sources.ts'
import type * as Decisions from '#site-agent/review/decisions.ts'
import type * as Settings from '#site-agent/settings.ts'
import { toProfileText } from '#site-agent/testing/profiles.ts'

import type { Format, Formats, Load } from '../format.ts'
import { describePolicies } from './site-decisions.ts'
import { describeOrders, describeReport } from './site-documents.ts'
import { describeStatus, STATUS } from './site-state.ts'
import { EVERY_KIND, openState } from './site-values.ts'
import { MODEL_UID } from './values.ts'

export const FACTS: ModelFacts = {
  takes: ['columns'],
  columns: ['heat', 'noise'],
  window: { rows: 4, maximumGapSeconds: 30 },
  classes: ['ok', 'fails'],
  output: 'Anomaly',
  learned: ['heat'],
  isWeightsOnly: false,
}
const PROBLEMS = ['ProfileInvalid', 'CenterOutdated', 'AwaitingAcceptance', 'CollectorFailing'].map(
  (reason) => ({ reason, message: 'ask the owner' }),
)

export const toVersion = (version: number): ActiveVersion => ({
  version,
  digest: `sha256:${String(version).repeat(64)}`,
  created: '2026-01-01T00:00:00Z',
  metrics: {},
  participants: 1,
  declared: { columns: FACTS.columns, rows: 4, classes: FACTS.classes },
  isPersonalized: false,
})

async function judgeModel(
  load: Load,
  folder: string,
  situation: Partial<Acceptances.ModelSituation>,
): Promise<Acceptances.ModelVerdict | undefined> {
  const acceptances = await load<typeof Acceptances>('site-agent/collection/acceptance.ts')
  const defaults = { model: 'plants.wear', offered: FACTS, served: undefined, needsAcceptance: true }
  return await acceptances.judgeModel(await openState(load, folder), { ...defaults, ...situation })
}

/** The owner has accepted a change of the classes, then versions 2 and 3. The agent still serves version 2. */
const ACCEPTANCES: Format = {
  write: async (load, folder) => {
    const { writeDecision } = await load<typeof Decisions>('site-agent/review/decisions.ts')
    const decision = { isApproved: true, time: '2026-01-01T00:00:00.000Z', review: [] }
    await judgeModel(load, folder, { offered: { ...FACTS, classes: ['ok'] } })
    const active = toVersion(2)
    for (const served of [{}, { active }, { active, waiting: toVersion(3) }]) {
      const { id = '' } = (await judgeModel(load, folder, { served }))?.question ?? {}
      await writeDecision(await openState(load, folder), id, decision)
      await judgeModel(load, folder, { served })
    }
  },
  // `kept` tests that the stored record supplies the model's columns and classes when the center offers no model.
  // The questions to the owner must keep their IDs across releases, because stored denials refer to those IDs.
  read: async (load, folder) => {
    const served = { active: toVersion(2), waiting: toVersion(4) }
    const kept = await judgeModel(load, folder, { offered: undefined, served })
    const changed = await judgeModel(load, folder, { offered: { ...FACTS, columns: ['heat'] }, served })
    return {
      facts: kept?.facts,
      digests: kept?.rule.digests,
      versionId: kept?.question?.id,
      changeId: changed?.question?.id,
    }
  },
}

async function openSettings(load: Load, folder: string, profile: string): Promise<Settings.OwnerSettings> {
  const { OwnerSettings } = await load<typeof Settings>('site-agent/settings.ts')
  const file = join(folder, 'profile.yaml')
  const policy = join(folder, 'policy.yaml')
  await Promise.all([writeFile(file, profile), writeFile(policy, profile && 'acceptance: EachVersion')])
  const sources = { policy, datasets: {}, profile: { file, namespaces: ['plants'] } }
  return await OwnerSettings.open(sources, await openState(load, folder))
}

/** The site's copy of its last valid policy and profile. It is read only while the owner's files are invalid. */
const KEPT_SETTINGS: Format = {
  write: async (load, folder) => await (await openSettings(load, folder, toProfileText())).store(),
  read: async (load, folder) => {
    const { policy, profile } = await openSettings(load, folder, '')
    return { acceptance: policy.acceptance, models: profile?.models }
  },
}

const loadSources = async (load: Load) => await load<typeof Sources>('site-agent/description/sources.ts')

export const SITE_COLLECTION_FORMATS = {
  "the operator's orders with models": describeOrders(EVERY_KIND, {
    models: [{ namespace: 'plants', name: 'wear', uid: MODEL_UID, facts: FACTS }],
  }),
  "a site's report with a collector": describeReport({ collects: true, problems: PROBLEMS }),
  "a site's policy with acceptance": describePolicies({ 'each version': { acceptance: 'EachVersion' } }),
  "a site's status.json with a collector": describeStatus({
    ...STATUS,
    collection: ['model plants.wear has version 2, which may command'],
    questions: [{ id: 'd'.repeat(32), review: ['Model plants.wear'], isDenied: true }],
  }),
  'sources.json with a profile': {
    write: async (load, folder) => {
      const { saveSources } = await loadSources(load)
      const profile = { file: '/srv/profile.yaml', namespaces: ['plants'], secretsFolder: '/srv/secrets' }
      await saveSources(
        await openState(load, folder),
        '/srv/policy.yaml',
        { orders: '/srv/orders.csv' },
        profile,
      )
    },
    read: async (load, folder) => (await loadSources(load)).readSources(await openState(load, folder)),
  },
  'acceptances/': ACCEPTANCES,
  'settings.json': KEPT_SETTINGS,
} satisfies Formats
