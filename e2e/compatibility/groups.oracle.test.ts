// Release 0.4.0 knows no groups. With its own schemas and code, it must never take a group's epsilon for a row's.
import { generateKeyPairSync } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { VERSION } from '#crds/common/names.ts'
import { captureRejection, createKubectl, type Kubectl } from '#crds/testing/cluster.ts'
import { budget, groupBy, round } from '#crds/testing/groups.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import type * as Manifests from '#federation/artifact/manifest.ts'
import { signManifest } from '#federation/artifact/manifest.ts'
import type * as Statements from '#federation/artifact/privacy.ts'
import { summarizePrivacy } from '#federation/artifact/privacy.ts'
import { composePrivacy } from '#hub/models/lineage-privacy.ts'
import type * as Ledgers from '#operator/privacy-budget/ledger.ts'
import { planAccountWrite, toBudget } from '#operator/privacy-budget/ledger.ts'
import type * as Mechanisms from '#operator/privacy-budget/mechanism.ts'
import type { FederatedRoundResource, PrivacyBudgetResource } from '#operator/runtime/custom-resources.ts'
import { ensureSources, importFrom, RECORDED, WITH_SITES } from './release.ts'
import type { Surface } from './surface/surface.ts'

const POLL = { timeout: 120_000, interval: 100 }

let server: ApiServer
let kubectl: Kubectl
let sources: string

beforeAll(async () => {
  sources = await ensureSources(WITH_SITES)
  server = await shareApiServer()
  kubectl = createKubectl(server)
}, 600_000)

afterAll(() => server.stop())

/** Returns the rejection, if any. */
const apply = (manifest: object) => captureRejection(kubectl(['apply', '--filename=-'], manifest))
const patch = (kind: string, value: object, ...flags: string[]) =>
  captureRejection(
    kubectl(['patch', kind, 'digits', '--type=merge', '--patch', JSON.stringify(value), ...flags]),
  )
const get = async <Value>(...names: string[]) =>
  JSON.parse(await kubectl(['get', ...names, '--output=json'])) as Value
const getBudget = () => get<PrivacyBudgetResource>('pb', 'digits')
const getRound = () => get<FederatedRoundResource>('fr', 'digits')

async function writeAccount(): Promise<void> {
  const present = toBudget(await getBudget(), [])
  const [write] = planAccountWrite(present, present.ledger)
  expect(await patch('pb', { account: write?.account })).toBeUndefined()
}

/** Installs the schema of 0.4.0, and returns a function that upgrades again. */
async function rollBack(plural: string): Promise<() => Promise<unknown>> {
  const { kinds } = JSON.parse(await readFile(`${RECORDED}/${WITH_SITES}/surface.json`, 'utf8')) as Surface
  async function install(schema: unknown): Promise<unknown> {
    const definition = await get<{ spec: { versions: [{ schema: unknown }] } }>(
      'crd',
      `${plural}.tributary.dev`,
    )
    const before = definition.spec.versions[0].schema
    definition.spec.versions[0].schema = schema
    await kubectl(['replace', '--filename=-'], definition)
    return before
  }
  const present = await install({ openAPIV3Schema: kinds[plural]?.versions[VERSION] })
  await expect
    .poll(async () => (await get<{ spec: object }>(plural, 'digits')).spec, POLL)
    .not.toSatisfy(hasColumns)
  return () => install(present)
}

const hasColumns = (spec: object): boolean => JSON.stringify(spec).includes('groupBy')

it('keeps the unit of a budget through a rollback', { timeout: 600_000 }, async () => {
  expect(await apply(budget({ groupBy: undefined }))).toContain('needs the columns')
  expect(await apply(budget({ protects: 'Rows' }))).toContain('groupBy needs protects: Groups')
  expect(await apply(budget())).toBeUndefined()
  expect(await apply(budget({ groupBy: ['visit'] }))).toContain('groupBy cannot be changed')
  // The operator of 0.4.0 writes this format.
  expect(await patch('pb', { account: { formatVersion: 1, revision: 1, entries: [] } })).toContain(
    'another unit',
  )
  await writeAccount()
  const { account } = await getBudget()
  for (const spec of [{ groupBy: ['visit'] }, { protects: 'Rows', groupBy: undefined }])
    expect(await apply({ ...budget(spec, 'copy'), account })).toContain('another unit')

  const upgrade = await rollBack('privacybudgets')
  // Any write stores the object without the new fields.
  await kubectl(['label', 'pb', 'digits', 'written=yes'])
  const old = await importFrom<typeof Ledgers>(sources, 'operator/privacy-budget/ledger.ts')
  expect(old.isTooNew(old.toBudget(await getBudget(), []))).toBe(true)
  await upgrade()
  await expect.poll(() => apply(budget({ protects: 'Rows' }, 'copy')), POLL).toContain('groupBy needs')
  expect(await patch('pb', { status: { campaigns: 0 } }, '--subresource=status')).toBeUndefined()
  expect(await patch('pb', { account: { revision: 2 } })).toBeUndefined()
  expect(await apply(budget())).toBeUndefined()
  await writeAccount()
  expect((await getBudget()).account).toMatchObject({ formatVersion: 3, groupBy })
})

it('lets no campaign change its unit, or run as one for rows', { timeout: 600_000 }, async () => {
  const other = (rows: object) => ({ ...round(rows), metadata: { name: 'other' } })
  expect(await apply(other({ samplingRate: 0.1 }))).toBeUndefined()
  expect(await apply(other({ samplingRate: 0.1, groupBy }))).toContain('changes the protected unit')
  expect(await apply(round({ samplingRate: 0.1, groupBy }))).toBeUndefined()
  const old = await importFrom<typeof Mechanisms>(sources, 'operator/privacy-budget/mechanism.ts')
  const whole = await getRound()
  expect(() => old.getGuaranteeMechanism(whole.spec)).toThrow(RangeError)

  const upgrade = await rollBack('federatedrounds')
  expect(await captureRejection(kubectl(['label', 'fr', 'digits', 'written=yes']))).toContain('minRows')
  const pruned = await getRound()
  expect(() => old.getGuaranteeMechanism(pruned.spec)).toThrow(RangeError)
  await upgrade()
  await expect.poll(() => apply(other({ samplingRate: 0.1, groupBy })), POLL).toContain('protected unit')
  expect(await patch('fr', { status: { round: 1 } }, '--subresource=status')).toBeUndefined()
  expect(await apply(round({ minRows: 100 }))).toContain('privacy cannot be changed')
  expect(await apply(round({ samplingRate: 0.1, groupBy }))).toBeUndefined()
})

it(
  'signs a version that 0.4.0 loads, and takes for one without a complete guarantee',
  { timeout: 600_000 },
  async () => {
    const steps = { noiseMultiplier: 2, samplingRate: 0.1, stepsPerRound: 10, evaluationNoiseMultiplier: 9 }
    const privacy = composePrivacy(
      { key: 'a/b', lineage: [{ version: 1, digest: '1', parentDigest: '', campaign: '' }] },
      {
        version: 2,
        base: { version: 1, digest: '1' },
        spending: {
          dataset: 'digits',
          groupBy,
          delta: 1e-6,
          rounds: 3,
          mechanism: { type: 'Rows', ...steps },
        },
      },
    )!
    const { privateKey, publicKey } = generateKeyPairSync('ed25519')
    const identity = { namespace: 'a', name: 'b', version: 2, created: '2027-01-01T00:00:00Z' }
    const model = { digest: `sha256:${'0'.repeat(64)}`, size: 1 }
    const envelope = signManifest(
      { ...identity, model, metrics: {}, participants: 1, samples: 0, privacy },
      privateKey,
    )
    const manifests = await importFrom<typeof Manifests>(sources, 'libraries/federation/artifact/manifest.ts')
    const statements = await importFrom<typeof Statements>(
      sources,
      'libraries/federation/artifact/privacy.ts',
    )
    const seen = {
      formatVersion: 1,
      guarantees: [],
      unprotected: [{ model: 'a/b', version: 2, reason: 'Unknown' }],
    }
    expect(manifests.verifyManifest(envelope, [publicKey]).privacy).toEqual(seen)
    expect(statements.VersionPrivacy.parse(privacy)).toEqual(seen)
    // The commands of 0.4.0 cannot parse this summary, so they show no guarantee.
    expect(statements.PrivacySummary.safeParse(summarizePrivacy(privacy)).success).toBe(false)
  },
)
