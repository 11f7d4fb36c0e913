// What 0.5.0 added to a site's policy, decisions, account and other files, and to the operator's orders.
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { stringify } from 'yaml'

import type * as Readers from '#cli/init/sites/read.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import type * as Commands from '#site-agent/description/command.ts'
import type * as Sources from '#site-agent/description/sources.ts'
import type { LocalStatus } from '#site-agent/state.ts'

import type { Formats, Load } from '../format.ts'
import { ROWS_PROTECTION } from './privacy.ts'
import { A_FILE, BUDGET, describePolicies, describeReviews } from './site-decisions.ts'
import { describeOrders } from './site-documents.ts'
import {
  describeStatus,
  LIMIT,
  openAccount,
  openRounds,
  QUESTION,
  readProposals,
  reviewModel,
  STATUS,
} from './site-state.ts'
import { getVerdict, openState, writeAssignments } from './site-values.ts'
import { buildBaseModel } from './trees.ts'
import { CAMPAIGN } from './values.ts'

const COLUMNS = ['age', 'dose', 'outcome', 'patient']
const DATA = { featureColumns: ['age', 'dose'], labelColumns: ['outcome'] }
const BY_PATIENT = { data: { ...DATA, groupBy: ['patient'] } }
const PURPOSE = 'Predict readmissions.'

/** Each of these settings goes into the ID under which a site stores its owner's decision on a campaign. */
const READER_SETTINGS = {
  sqlite: { table: 'visits' },
  sheet: 'Visits',
  longForm: { tagColumn: 'tag', valueColumn: 'reading' },
  rename: { pid: 'patient' },
  convert: [
    {
      name: 'dose',
      unit: 'g',
      values: [{ text: 'none', value: 0 }],
      scale: 1000,
      offset: 1,
      validRange: { minimum: 0, maximum: 5 },
    },
  ],
  missing: ['n/a', -1],
  csv: {
    delimiter: ';',
    decimal: ',',
    encoding: 'Windows-1250',
    skipLines: [2],
    comment: '#',
    header: COLUMNS,
  },
}
const TREES = ['Training', 'Survey', 'Trees']
const EVERY_FIELD = {
  ...READER_SETTINGS,
  columns: COLUMNS,
  allow: [...TREES, 'PlainHistograms'],
  require: { groupBy: ['patient'] },
}

/** One data set for each reader setting, named after the setting. Data set names must be in lower case. */
const DATASETS = Object.entries(READER_SETTINGS).map(
  ([field, value]) => [field.toLowerCase(), { path: A_FILE, [field]: value }] as const,
)
const toPlain = (dataset: string, data = DATA) => ({ kind: 'plain', terms: { dataset, data } }) as const

const REVIEWS = describeReviews({
  'settings for the readers': {
    policy: {},
    datasets: Object.fromEntries(DATASETS),
    campaigns: Object.fromEntries(DATASETS.map(([name]) => [name, toPlain(name)])),
    decisions: Object.fromEntries(DATASETS.map(([name]) => [name, true])),
  },
  'purposes, retrainings and single campaigns': {
    policy: {},
    campaigns: {
      approved: { kind: 'plain', purpose: PURPOSE },
      retraining: { kind: 'plain', purpose: PURPOSE, retrains: true },
      'other-purpose': { kind: 'plain', purpose: 'Set prices.' },
      'without-purpose': { kind: 'rows' },
      'purpose-added': { kind: 'rows', purpose: PURPOSE },
      alone: { kind: 'nodes' },
      'alone-copy': { kind: 'nodes' },
      evaluator: { kind: 'plain', terms: { isEvaluator: true } },
    },
    decisions: { approved: true, 'without-purpose': true, alone: true, evaluator: true },
    decidedAlone: ['alone'],
  },
  'limits on columns, groups and trees': {
    policy: { approval: 'Automatic' },
    datasets: {
      listed: { path: A_FILE, columns: COLUMNS },
      patients: {
        path: A_FILE,
        rename: { pid: 'patient' },
        require: { groupBy: ['patient'] },
        budget: BUDGET,
      },
      forest: { path: A_FILE, allow: TREES },
    },
    campaigns: {
      listed: toPlain('listed'),
      'not-listed': toPlain('listed', { ...DATA, featureColumns: ['income'] }),
      'not-groups': { kind: 'rate', terms: { dataset: 'patients' } },
      'within-budget': { kind: 'groups', terms: { dataset: 'patients', ...BY_PATIENT } },
      'beyond-budget': { kind: 'groups', terms: { dataset: 'patients', ...BY_PATIENT } },
      trees: { kind: 'trees', terms: { dataset: 'forest' } },
      'not-masked': { kind: 'plainTrees', terms: { dataset: 'forest' } },
      'not-allowed': { kind: 'trees' },
    },
    decisions: {},
  },
})

const AWAITING: LocalStatus['campaigns'][number] = {
  name: 'study/risk',
  uid: CAMPAIGN,
  state: 'AwaitingApproval',
  id: 'f'.repeat(32),
  review: ['Campaign study/risk and its copies'],
  alone: { id: 'e'.repeat(32), review: ['Campaign study/risk'] },
  summary: {
    start: ['It trains on visits.'],
    end: ['It sends updates.'],
    fit: {
      configuration: JSON.stringify({ path: '/srv/visits.csv', ...DATA }),
      dir: '/srv/site/reviews',
      manifest: '/srv/site/reviews/descriptor',
      split: { fraction: 0.2, kind: HoldoutSplit.TAIL, seed: 1, retrains: true },
      rows: ROWS_PROTECTION.guarantee,
      minimum: 20,
    },
  },
}

/** Returns a CSV table of 60 patients with two visits each. 15 patients are each in a ward too rare to be listed. */
function buildVisits(): string {
  const rows = Array.from({ length: 120 }, (_, row) => {
    const patient = row % 60
    const ward = patient < 45 ? ['north', 'south'][patient % 2] : `ward ${patient}`
    return `p${patient},${patient + 0.5} mg,${ward}\n`
  })
  return `patient,dose,ward\n${rows.join('')}`
}

/** Reads the campaigns and sets each one's privacy unit. The policy renames the file's column `pid` to `patient`. */
async function readWithUnits(load: Load, folder: string) {
  const proposals = await readProposals(load, folder)
  return proposals.map((proposal) => ({ ...proposal, unit: proposal.rows?.groupBy ? ['pid'] : [] }))
}

const loadSources = async (load: Load) => await load<typeof Sources>('site-agent/description/sources.ts')

export const ADDED_DOCUMENT_FORMATS: Formats = {
  "the operator's orders with a purpose, a retraining, an evaluator, groups and trees": describeOrders({
    retraining: { kind: 'plain', purpose: PURPOSE, retrains: true },
    evaluator: { kind: 'plain', terms: { isEvaluator: true } },
    rate: { kind: 'rate' },
    groups: { kind: 'groups', terms: BY_PATIENT },
    trees: { kind: 'trees' },
    'plain-trees': { kind: 'plainTrees' },
  }),
}

export const ADDED_SITE_FORMATS: Formats = {
  ...ADDED_DOCUMENT_FORMATS,
  "a site's policy with settings for the readers": describePolicies({
    'every field': { datasets: { visits: EVERY_FIELD } },
  }),
  ...REVIEWS,
  "version 2 of a site's account.json": {
    tolerance: 1e-9,
    write: async (load, folder) => {
      const groups = { kind: 'groups', terms: BY_PATIENT } as const
      await writeAssignments(load, folder, { rate: { kind: 'rate' }, running: groups, next: groups })
      const account = await openAccount(load, folder)
      for (const proposal of (await readWithUnits(load, folder)).slice(0, 2)) await account.reserve(proposal)
    },
    // Epsilon is totaled per privacy unit, here rows and patients. Renaming a unit's column must not reset its total.
    read: async (load, folder) => {
      const account = await openAccount(load, folder)
      const getEpsilon = (unit: object) => account.getEpsilon('visits', LIMIT.delta, undefined, unit)
      const verdicts: Record<string, string> = {}
      for (const proposal of await readWithUnits(load, folder))
        verdicts[proposal.plan.uid] = await getVerdict(load, () =>
          account.check(proposal, { budget: LIMIT } as never),
        )
      return {
        rows: getEpsilon({}),
        patients: getEpsilon({ names: ['patient'], columns: ['other'] }),
        renamed: getEpsilon({ names: ['person'], columns: ['pid'] }),
        wards: getEpsilon({ names: ['ward'], columns: ['ward'] }),
        verdicts,
      }
    },
  },
  "an evaluating site's answered rounds": {
    write: async (load, folder) =>
      (await openRounds(load, folder, CAMPAIGN)).add('base', { ...QUESTION, round: 0 }),
    read: async (load, folder) => {
      const rounds = await openRounds(load, folder, CAMPAIGN)
      const ask = async (input: string) =>
        await getVerdict(load, async () => await rounds.add('base', { ...QUESTION, round: 0, input }))
      return { otherInput: await ask('other'), retry: await ask(QUESTION.input) }
    },
  },
  "a site's status.json with a summary": describeStatus({ ...STATUS, campaigns: [AWAITING] }),
  'compiled.json of trees': {
    write: async (load, folder) => {
      await writeAssignments(load, folder, { trees: { kind: 'trees' } })
      await writeFile(join(folder, 'model.onnx'), await buildBaseModel(load))
      await reviewModel(load, folder, await readFile(join(folder, 'model.onnx')))
    },
    read: async (load, folder) => {
      const model = await readFile(join(folder, 'model.onnx'))
      const { digest, sumLengths } = await reviewModel(load, folder, model)
      return { digest, sumLengths }
    },
  },
  'sources.json': {
    write: async (load, folder) => {
      const { saveSources } = await loadSources(load)
      await saveSources(await openState(load, folder), '/srv/policy.yaml', { visits: '/srv/visits.csv' })
    },
    read: async (load, folder) => (await loadSources(load)).readSources(await openState(load, folder)),
  },
  SiteDescription: {
    write: async (load, folder) => {
      const { describeSite } = await load<typeof Commands>('site-agent/description/command.ts')
      const path = join(folder, 'visits.csv')
      const policy = join(folder, 'policy.yaml')
      await writeFile(path, buildVisits())
      await writeFile(
        policy,
        stringify({ datasets: { visits: { path, require: { groupBy: ['patient'] } } } }),
      )
      const { text } = await describeSite(
        { name: 'clinic', policy, stateFolder: folder },
        { environment: {} },
      )
      await writeFile(join(folder, 'clinic.yaml'), text)
      for (const file of [path, policy]) await rm(file)
    },
    read: async (load, folder) =>
      (await load<typeof Readers>('cli/init/sites/read.ts')).readDescriptions([join(folder, 'clinic.yaml')]),
  },
}
