// A real site against a test hub that misbehaves. The test also holds the operator's key. The tests build on each other.
import { mkdtemp, readFile, rm, writeFile, appendFile, mkdir } from 'node:fs/promises'
import { generateKeyPairSync } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ServerDuplexStream } from '@grpc/grpc-js'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startSite, type TestSite } from '#e2e/sites/site.ts'
import { compile } from '#hub/compiler/compile.ts'
import {
  type Assignment,
  type Blob,
  TrainAssignment,
  type ParticipantMessage,
  ParticipationService,
  type SiteCampaign,
  type SiteMessage,
  type SiteUpdate,
  SitesService,
} from '#federation/wire/generated/tributary.ts'
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'
import { eventually } from '#e2e/sites/center.ts'
import { WARD_MODEL, createVisits } from '#e2e/sites/manifests.ts'
import type { OutputFile } from '#federation/coordinator/compiler.ts'
import { type MuxServer, startMuxServer } from '#federation/coordinator/server/server.ts'
import { generateSecret, getPublicKey } from '#federation/privacy/masking/keys.ts'
import {
  type Orders,
  SITE_TRUST_PATH,
  type SiteAssignment,
  type SiteReport,
  createDocumentSigner,
  getFingerprint,
  peekDocument,
} from '#federation/sites/documents.ts'
import { toCompiledGraphs } from '#federation/wire/graphs.ts'
import { blobPath } from '#federation/wire/protocol.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { createOutputWriter } from '#hub/compiler/output.ts'
import { computeDigest } from '#util/digest.ts'
import { Refusal } from './refusal.ts'
import { readProposal } from './review/proposal.ts'
import { GROUPS_SPEC, ROWS_SPEC, VISITS_DATA, anAssignment } from './testing/assignments.ts'
import { checkAgainstProposal } from './work/guard.ts'

const folder = await mkdtemp(join(tmpdir(), 'tributary-hostile-'))
const secret = generateSecret()
const tls = await testCertificate()
const sign = createDocumentSigner(secret)
const operatorKey = getPublicKey('Ed25519', secret)
const signingKeys = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'pem' })
const keys = { formatVersion: 1, serial: 5, operatorKey, authorities: tls.authority, signingKeys } as const
const blobs = new Map<string, Uint8Array>()
const downloaded = new Set<string>()
const replies: NonNullable<ParticipantMessage['kind']>[] = []
const { plan } = readProposal(anAssignment())
const CRAFTED = put(Buffer.from('a graph that returns the samples'))

let server: MuxServer
let site: TestSite
let attending: ServerDuplexStream<SiteMessage, SiteUpdate> | undefined
let training: ServerDuplexStream<ParticipantMessage, Assignment> | undefined
let report: SiteReport | undefined
let work: TrainAssignment
let serial = 0
let policy: { serve: boolean; datasets: object }

function put(bytes: Uint8Array): Blob {
  blobs.set(blobPath(computeDigest(bytes)), bytes)
  return { digest: computeDigest(bytes), size: bytes.length }
}

const toOrders = (...assignments: SiteAssignment[]): Orders => ({
  formatVersion: 1,
  serial: ++serial,
  siteKey: site.manifest.spec.publicKey,
  assignments,
  running: [],
})

function offer(assignment: SiteAssignment, changes: Partial<SiteCampaign> = {}): void {
  const campaign = {
    uid: assignment.uid,
    isParticipant: true,
    model: put(WARD_MODEL),
    graphs: work.graphs,
    classes: [],
    ...changes,
  }
  attending!.write({
    trust: sign('trust', keys),
    orders: sign('orders', toOrders(assignment)),
    campaigns: [campaign],
  })
}

function ask(changes: Partial<TrainAssignment>, $case: 'train' | 'evaluate' = 'evaluate') {
  replies.length = 0
  training!.write({ kind: { $case, value: { ...work, ...changes, deadlineUnixMs: ++serial } } })
  return eventually('a reply', () => Promise.resolve(replies.find(({ $case }) => $case !== 'hello')?.value))
}

beforeAll(async () => {
  await writeFile(join(folder, 'model.onnx'), WARD_MODEL)
  await writeFile(join(folder, 'visits.csv'), createVisits(0))
  const job = {
    kind: 'compile',
    model: join(folder, 'model.onnx'),
    settings: { configuration: plan.training.training },
  } as const
  const { manifest } = await compile(job, createOutputWriter(join(folder, 'out')))
  const graphs = {
    manifest: put(await readFile((manifest as OutputFile).path)),
    trainingStep: CRAFTED,
    evaluation: CRAFTED,
  }
  work = TrainAssignment.create({
    round: 2,
    graphs,
    parameters: put(new Uint8Array(24)),
    training: plan.training.local,
    transfer: plan.training.transfer,
  })
  blobs.set(SITE_TRUST_PATH, Buffer.from(sign('trust', keys)))
  const attend = (call: NonNullable<typeof attending>): void => {
    attending = call.on('data', (message: SiteMessage) => (report = peekDocument('report', message.report)))
  }
  const participate = (call: NonNullable<typeof training>): void => {
    training = call.on('data', ({ kind }: ParticipantMessage) => replies.push(kind!))
  }
  server = await startMuxServer({
    ...tls,
    host: '127.0.0.1',
    port: 0,
    keepaliveMs: 60_000,
    idleMs: 60_000,
    onConnectionError: () => undefined,
    services: [
      { definition: SitesService, implementation: { attend } },
      { definition: ParticipationService, implementation: { participate } },
    ],
    onRequest: ({ url = '' }, response) => {
      downloaded.add(url)
      response.end(blobs.get(url))
    },
  })
  const path = join(folder, 'visits.csv')
  policy = { serve: false, datasets: { visits: { path }, guarded: { path, require: { maxEpsilon: 3 } } } }
  site = await startSite({
    name: 'north',
    folder,
    hub: `127.0.0.1:${server.port}`,
    trust: getFingerprint(operatorKey),
    flags: [],
    policy,
  })
  await eventually('the site', () => Promise.resolve(attending))
})

afterAll(async () => {
  await site.program.kill()
  await server.close()
  await rm(folder, { recursive: true, maxRetries: 5 })
})

it("runs its own graphs, and never downloads the hub's", async () => {
  offer(anAssignment())
  await site.command('approve', (await site.reach('c1', 'AwaitingApproval')).id!)
  await eventually('the training process', () => Promise.resolve(training))
  expect(await ask({})).toMatchObject({ metrics: { loss: expect.closeTo(Math.LN2) as number } })
  expect(downloaded).not.toContain(blobPath(CRAFTED.digest))
})

it.each([
  ['a replayed round', { round: 1 }, 'has answered round 2'],
  ['other parameters for a round', { parameters: put(new Uint8Array(24).fill(1)) }, 'has answered round 2'],
  ['another graph', { graphs: toCompiledGraphs({ manifest: CRAFTED }) }, 'other graphs'],
  ['a further round', { round: 3 }, 'at most 2'],
])('rejects %s', async (_, changes, message) => {
  expect(await ask(changes)).toMatchObject({
    reason: 'AssignmentRejected',
    message: expect.stringContaining(message) as string,
  })
})

it('shows its owner the last failure', async () => {
  await expect.poll(() => site.command('status'), { timeout: 60_000 }).toContain('round 3, evaluate: failed')
})

it.each([
  { epochs: 9 },
  { seed: 9 },
  { holdoutFraction: 0.999 },
  { learningRate: 9 },
  { evaluation: '{"minimumSamples":1}' },
  { trainer: '{}' },
])('rejects the setting %j', (changes) => {
  const value = { ...work, training: { ...plan.training.local, ...changes } }
  expect(() => checkAgainstProposal({ kind: 'train', value }, readProposal(anAssignment()))).toThrow(Refusal)
})

it('asks its owner again about another model with the same parameters', async () => {
  const nodes = [node('Gemm', ['x', 'w', 'b'], 'h'), node('Add', ['h', 'x'], 'y')]
  offer(anAssignment(), {
    model: put(
      modelBytes({ inputs: [x('batch', 2)], nodes, initializers: { w: filled(0, 2, 2), b: filled(0, 2) } }),
    ),
  })
  expect((await site.reach('c1', 'AwaitingApproval')).review?.join()).toContain('1 Add')
})

it('asks about a denied campaign after an edit, even if the policy would accept it', async () => {
  await site.command('deny', (await site.reach('c1', 'AwaitingApproval')).id!)
  await site.setPolicy({ ...policy, approval: 'Automatic' })
  await site.reach('c1', 'Refused')
  offer(anAssignment({}, { rounds: 3 }))
  expect((await site.reach('c1', 'AwaitingApproval')).review?.[0]).toContain('3 rounds')
})

it('lets its owner approve one campaign alone, and shows what the data set has spent', async () => {
  await site.setPolicy(policy)
  offer(anAssignment(ROWS_SPEC, {}, 'first'), { graphs: undefined })
  const { id, alone } = await site.reach('first', 'AwaitingApproval')
  const pending = await site.command('pending')
  expect(pending).toMatch(/epsilon 0 is spent .*, and (3|2\.9\d*) with this one.*\n.* adds up without limit/)
  expect(pending).toMatch(new RegExp(`approve ${alone!.id} .*# this campaign alone`))
  expect(await site.command('approve', alone!.id)).toContain('It applies to this campaign only')
  expect((await site.reach('first', 'Accepted')).id).toBe(alone!.id)
  expect(await site.command('status')).toMatch(/visits .*epsilon (3|2\.9\d*) is spent or reserved/)

  offer(anAssignment(ROWS_SPEC, {}, 'second'), { graphs: undefined })
  expect((await site.reach('second', 'AwaitingApproval')).id).toBe(id)
})

it('does not train on fewer samples than its minCount', async () => {
  const visits = { path: join(folder, 'visits.csv'), require: { minCount: 20 } }
  await site.setPolicy({ ...policy, approval: 'Automatic', datasets: { ...policy.datasets, visits } })
  const columns = [{ name: 'age', validRange: { minimum: 0.98 } }]
  training = undefined
  offer(anAssignment({}, { data: { ...VISITS_DATA, columns } }, 'few'))
  await eventually('the training process', () => Promise.resolve(training))
  expect(await ask({ round: 1 }, 'train')).toMatchObject({ reason: 'DatasetTooSmall' })
  expect(await ask({ round: 1 })).toMatchObject({ samples: 0, metrics: {} })
})

it('follows orders that it cannot store yet, and logs on after half a line', async () => {
  await rm(site.paths.orders)
  await mkdir(site.paths.orders)
  await appendFile(site.paths.sent, '{"formatVer')
  offer(anAssignment({}, { dataset: 'payroll' }, 'unstored'))
  await site.reach('unstored', 'Refused')
  expect(await site.command('status')).toContain('DiskUnusable')
  await rm(site.paths.orders, { recursive: true })
  expect(await eventually('the orders', () => readFile(site.paths.orders, 'utf8'))).toContain('unstored')
  expect(await readFile(site.paths.sent, 'utf8')).toContain('{"formatVer\n{')
  expect(await site.command('log')).toMatch(/study\/c1.*1 evaluation .*not counted: 1/s)
})

const MASKED = {
  completion: { minUpdates: 3 },
  aggregation: { maxSamples: 100 },
  privacy: { secureAggregation: { minMembers: 3 } },
}
const withLessNoise = (assignment: SiteAssignment) =>
  JSON.parse(
    JSON.stringify(assignment).replaceAll(/(?<=noiseMultiplier\\":)[\d.]+/g, '0.5'),
  ) as SiteAssignment

it.each([
  [anAssignment({}, { dataset: 'payroll' }, 'unlisted'), {}, 'no data set payroll'],
  [
    anAssignment({}, { data: { ...VISITS_DATA, path: '/srv/payroll.csv' } }, 'path'),
    {},
    'only the site chooses its paths',
  ],
  [
    withLessNoise(anAssignment(ROWS_SPEC, { dataset: 'guarded' }, 'weaker')),
    {},
    "but the campaign's noise gives",
  ],
  [anAssignment({}, {}, 'layout'), { graphs: toCompiledGraphs({ manifest: CRAFTED }) }, 'another layout'],
  [anAssignment(MASKED, {}, 'masked'), {}, 'needs the same graphs'],
])('refuses the campaign $name, and tells the center why', async (assignment, changes, message) => {
  offer(assignment, changes)
  const answer = await eventually('an answer', () =>
    Promise.resolve(report?.answers.find(({ uid }) => uid === assignment.uid)),
  )
  expect(answer).toMatchObject({ state: 'Refused', message: expect.stringContaining(message) as string })
})

const forge = createDocumentSigner(generateSecret())
it.each([
  [
    'replayed assignments',
    () => ({ orders: sign('orders', { ...toOrders(anAssignment()), serial: 1 }) }),
    'operator has since replaced',
  ],
  [
    "another site's assignments",
    () => ({ orders: sign('orders', { ...toOrders(), siteKey: operatorKey }) }),
    'not signed for this site',
  ],
  [
    'retired keys',
    () => ({ trust: sign('trust', { ...keys, serial: 4, signingKeys: '' }) }),
    'center has since replaced',
  ],
  ['forged assignments', () => ({ orders: forge('orders', toOrders()) }), 'not signed for this site'],
  [
    'forged keys',
    () => ({ trust: forge('trust', { ...keys, serial: 6 }) }),
    'not the center that --trust names',
  ],
])('ignores %s', async (_, getChanges, message) => {
  attending!.write({ trust: sign('trust', keys), orders: '', campaigns: [], ...getChanges() })
  await expect.poll(() => report?.problems[0]?.message, { timeout: 60_000 }).toContain(message)
  expect(report?.answers).toMatchObject([{ uid: 'masked' }])
})

it('tells its owner the purpose, the unit and whether the file fits, and asks again about another purpose', async () => {
  const path = join(folder, 'own.csv')
  await writeFile(path, 'PatID,Alter,dose,outcome\na,1,2,well\na,2,2,ill\nb,3,1,ill\nc,3,1,\n')
  const own = { path, rename: { PatID: 'patient', Alter: 'age' }, require: { groupBy: ['patient'] } }
  await site.setPolicy({ serve: false, datasets: { visits: own } })
  const assignment = anAssignment(GROUPS_SPEC, { data: { ...VISITS_DATA, groupBy: ['patient'] } }, 'groups')
  offer({ ...assignment, purpose: 'Sepsis\n\u001b[2J' }, { graphs: undefined })
  const { id } = await site.reach('groups', 'AwaitingApproval')
  const pending = await site.command('pending')
  for (const text of [
    String.raw`Purpose   "Sepsis \u001b[2J" (the center's claim`,
    'Columns: "age" from your "Alter", "dose"',
    'all rows with the same "patient" together',
    'pays twice',
    'approximate size',
    'It fits, apart from what follows: 3 samples are usable, in 2 protected groups',
    'Skipped 1 row: the label is missing',
  ])
    expect(pending).toContain(text)
  expect(pending).not.toContain('Gemm')
  await writeFile(path, 'PatID,Alter,dose,outcome\na,1,2,other\n')
  expect(await site.command('pending')).toContain('sends only noise and still spends the epsilon')
  await writeFile(path, 'PatID,Alter,Dosis,outcome\na,1,2,well\n')
  expect(await site.command('pending')).toContain('It does not fit: column "dose" is not in the header')

  await site.command('approve', id!)
  await site.reach('groups', 'Accepted')
  offer({ ...assignment, purpose: 'Marketing' }, { graphs: undefined })
  expect((await site.reach('groups', 'AwaitingApproval')).id).not.toBe(id)
})

it('keeps an approval that was given without a purpose', async () => {
  await site.setPolicy(policy)
  offer({ ...anAssignment(ROWS_SPEC, {}, 'first'), purpose: 'Sepsis' }, { graphs: undefined })
  expect((await site.reach('first', 'Accepted')).review?.[1]).toContain('Sepsis')
})
