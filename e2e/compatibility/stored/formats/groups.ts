// The records and published versions of a campaign whose privacy guarantee has a sampling rate or protects groups.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import type * as Manifests from '#federation/artifact/manifest.ts'
import type * as Statements from '#federation/artifact/privacy.ts'
import type * as Models from '#hub/models/stored-model.ts'

import { FILE, type Formats, type Load, MODEL } from '../format.ts'
import { signVersion, TRUSTED, VERSION } from './agent.ts'
import { KEPT, openHistory } from './hub.ts'
import {
  BUDGET,
  describeAccount,
  describePlan,
  ENTRY,
  EVALUATION,
  openReleases,
  ROWS,
  ROWS_PROTECTION,
} from './privacy.ts'
import { COVERAGE, METRICS, MODEL_UID, PRIVACY } from './values.ts'

const GROUP_BY = ['clinic', 'patient']
const { minRows: _minRows, ...GUARANTEE } = ROWS_PROTECTION.guarantee
const MECHANISM = { type: 'Rows', ...ROWS } as const

const STATEMENT: Statements.PrivacyStatement = {
  guarantees: [
    ...PRIVACY.guarantees,
    {
      dataset: 'visits',
      protects: 'Groups',
      groupBy: GROUP_BY,
      epsilon: 3,
      delta: 1e-5,
      rounds: 2,
      curve: [0.3, 0.4],
    },
  ],
  unprotected: [{ model: 'city/traffic', version: 1, reason: 'OtherUnit' }],
  metricError: 0.01,
}

const loadStatements = async (load: Load) =>
  await load<typeof Statements>('libraries/federation/artifact/privacy.ts')
const loadModels = async (load: Load) => await load<typeof Models>('hub/models/stored-model.ts')

/** Returns the fields that 0.5.0 added to a model version's metadata, such as its signed manifest. */
async function getAddedFields(load: Load) {
  const privacy = (await loadStatements(load)).packPrivacy(STATEMENT, { model: 'city/traffic', version: 2 })
  return { coverage: COVERAGE, privacy }
}

export const GROUP_FORMATS: Formats = {
  'the plan of a campaign that protects groups': describePlan({
    guarantee: {
      ...GUARANTEE,
      samplingRate: 0.01,
      groupBy: GROUP_BY,
      split: 'Random',
      independentRows: true,
    },
  }),
  "version 3 of a PrivacyBudget's account": describeAccount(
    [
      { ...ENTRY, campaign: 'running', uid: 'u1', mechanism: MECHANISM },
      { ...ENTRY, campaign: 'ended', uid: 'u2', mechanism: MECHANISM, closed: 'Unconfirmed' },
    ],
    { ...BUDGET, protects: 'Groups', groupBy: GROUP_BY },
  ),
  'releases.json with a noised metric': {
    write: async (load, folder) =>
      (await openReleases(load, folder)).recordEvaluation({
        ...EVALUATION,
        noisedMetric: { sum: 2.5, count: -0.5 },
      }),
    read: async (load, folder) =>
      (await openReleases(load, folder)).findEvaluation(EVALUATION.round, EVALUATION.parametersDigest),
  },
  'a version manifest with coverage and groups': {
    write: async (load, folder) => {
      const envelope = await signVersion(load, { ...VERSION, ...(await getAddedFields(load)) })
      await writeFile(join(folder, 'manifest.json'), envelope)
    },
    read: async (load, folder) => {
      const { verifyManifest } = await load<typeof Manifests>('libraries/federation/artifact/manifest.ts')
      const manifest = verifyManifest(await readFile(join(folder, 'manifest.json')), TRUSTED)
      const { unpackPrivacy } = await loadStatements(load)
      return { manifest, statement: manifest.privacy && unpackPrivacy(manifest.privacy) }
    },
  },
  "a model's creation time and drift settings, and a version with coverage and groups": {
    write: async (load, folder) => {
      const plan = { ...MODEL, uid: MODEL_UID, storageUri: '', digest: '', servingNodes: [], data: '' }
      const added = { createdUnixMs: 1000, driftPeriodSeconds: 3600, driftLimit: 0.3 }
      const model = await (await loadModels(load)).Model.create(folder, { ...plan, ...added })
      await model.addVersion({ ...KEPT, version: 1, ...(await getAddedFields(load)) })
    },
    read: async (load, folder) => {
      const model = await (await loadModels(load)).Model.load(folder, 0)
      return model && { plan: model.plan, versions: model.versions }
    },
  },
  'history.json with coverage and groups': {
    write: async (load, folder) => {
      const counts = { parentDigest: 'parent', metrics: METRICS, participants: 3, samples: 90 }
      const file = await openHistory(load, folder)
      file.update({
        uid: MODEL_UID,
        source: { ...FILE, provenance: { ...counts, ...(await getAddedFields(load)) } },
      })
      await file.save()
    },
    read: async (load, folder) => (await openHistory(load, folder)).record,
  },
}
