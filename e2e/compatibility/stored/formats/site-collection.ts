// What 0.6.0 added to a site's files for its collector, for a log of labels, and for a policy that names the person.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type { ModelFacts } from '#federation/sites/model-facts.ts'
import type * as Acceptances from '#site-agent/collection/acceptance.ts'
import type { ActiveVersion } from '#site-agent/collection/rules.ts'
import type * as Sources from '#site-agent/description/sources.ts'
import type * as Policies from '#site-agent/policy.ts'
import type * as Decisions from '#site-agent/review/decisions.ts'
import type * as Settings from '#site-agent/settings.ts'
import type * as Profiles from '#site-agent/testing/profiles.ts'
import { PUMPS, toProfileText } from '#site-agent/testing/profiles.ts'

import { FILE, type Format, type Formats, type Load } from '../format.ts'
import { A_FILE, BUDGET, describePolicies, describeReviews } from './site-decisions.ts'
import { describeOrders, describeReport } from './site-documents.ts'
import { describeStatus, STATUS } from './site-state.ts'
import { EVERY_KIND, openState, readAssignments, writeAssignments } from './site-values.ts'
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

const SENSOR_PROFILE = {
  sensors: [{ ...PUMPS, stepSeconds: 60 }],
  datasets: [
    {
      name: 'live',
      sensor: PUMPS.name,
      labelColumns: ['noise'],
      minCellCount: 20,
      calendar: { hour: 'hour', timeZone: 'Asia/Seoul' },
    },
  ],
}
const APPROVAL = { isApproved: true, time: '2026-01-01T00:00:00.000Z', review: [] }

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
    const decision = { ...APPROVAL, isAcceptance: true }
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
    const { readDecision } = await load<typeof Decisions>('site-agent/review/decisions.ts')
    const paths = await openState(load, folder)
    return {
      decisions: await Promise.all((kept?.ids ?? []).map(async (id) => await readDecision(paths, id))),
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

/** A decision's ID covers the path and layout of a sensor's readings, so the sample's profile has a fixed folder. */
async function getSensorDecisionId(load: Load, folder: string): Promise<string> {
  const { aSiteProfile } = await load<typeof Profiles>('site-agent/testing/profiles.ts')
  const { toPolicy } = await load<typeof Policies>('site-agent/policy.ts')
  const { getDecisionId } = await load<typeof Decisions>('site-agent/review/decisions.ts')
  const policy = toPolicy({}, {}, aSiteProfile(SENSOR_PROFILE, '/srv/site/readings'))
  const [assignment] = await readAssignments(folder)
  const local = { model: FILE.digest, dataset: policy.datasets.get('live') }
  return getDecisionId(assignment as never, local as never, policy)
}

const SENSOR_DECISION: Format = {
  write: async (load, folder) => {
    const { writeDecision } = await load<typeof Decisions>('site-agent/review/decisions.ts')
    const terms = { dataset: 'live', data: { collected: true, stepSeconds: 60, labelColumns: ['noise'] } }
    await writeAssignments(load, folder, { live: { kind: 'plain', terms } })
    await writeDecision(await openState(load, folder), await getSensorDecisionId(load, folder), APPROVAL)
  },
  read: async (load, folder) => {
    const { readDecision } = await load<typeof Decisions>('site-agent/review/decisions.ts')
    const id = await getSensorDecisionId(load, folder)
    return { id, decision: await readDecision(await openState(load, folder), id) }
  },
}

const DATA = { featureColumns: ['age', 'dose'], labelColumns: ['outcome'] }
const BY_PATIENT = { ...DATA, groupBy: ['patient'] }
const TIME = { column: 'time' }
const withLog = (dataset: string) => ({
  data: {
    ...DATA,
    time: TIME,
    labelsFrom: { dataset, table: { time: TIME }, withinSeconds: 3600, label: 'fails', otherwise: 'ok' },
  },
})

const REVIEWS = describeReviews({
  'a person': {
    policy: { approval: 'Automatic' },
    datasets: { patients: { path: A_FILE, person: 'patient', budget: BUDGET } },
    campaigns: {
      'not-people': { kind: 'rate', terms: { dataset: 'patients' } },
      'within-budget': { kind: 'groups', terms: { dataset: 'patients', data: BY_PATIENT } },
      'beyond-budget': { kind: 'groups', terms: { dataset: 'patients', data: BY_PATIENT } },
    },
    decisions: {},
  },
  'a log of labels': {
    policy: {},
    datasets: { repairs: { path: A_FILE, missing: ['n/a'] }, faults: { path: A_FILE } },
    campaigns: {
      approved: { kind: 'plain', terms: withLog('repairs') },
      'other-log': { kind: 'plain', terms: withLog('faults') },
    },
    decisions: { approved: true },
  },
})

const loadSources = async (load: Load) => await load<typeof Sources>('site-agent/description/sources.ts')

export const SITE_COLLECTION_FORMATS = {
  "the operator's orders with models": describeOrders(EVERY_KIND, {
    models: [{ namespace: 'plants', name: 'wear', uid: MODEL_UID, facts: FACTS }],
  }),
  "a site's report with a collector": describeReport({ collects: true, problems: PROBLEMS }),
  "a site's policy with acceptance": describePolicies({ 'each version': { acceptance: 'EachVersion' } }),
  "a site's policy with a person": describePolicies({
    'one column': { datasets: { visits: { person: 'patient' } } },
    'two columns': { datasets: { visits: { person: ['clinic', 'patient'] } } },
  }),
  ...REVIEWS,
  "a site's decision about a sensor's readings": SENSOR_DECISION,
  "a site's status.json with a collector": describeStatus({
    ...STATUS,
    collection: ['model plants.wear has version 2, which may command'],
    questions: [{ id: 'd'.repeat(32), review: ['Model plants.wear'], isDenied: true }],
    acceptances: ['c'.repeat(32)],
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
