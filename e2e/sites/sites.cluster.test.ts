// Two sites join a real operator and hub. North has no policy file. The tests build on each other.
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startSite, type TestSite } from './site.ts'
import { campaignRecords, sites, federatedRounds, edgeModels } from '#operator/runtime/custom-resources.ts'
import { nodes } from '#operator/kube/resources.ts'
import { getRecordName } from '#crds/campaign-record/identity.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import { SITE_LABEL } from '#crds/common/names.ts'
import { TRAILER_WORDS } from '#federation/privacy/masking/quantize.ts'
import { createDocumentSigner } from '#federation/sites/documents.ts'
import { createSiteToken } from '#federation/sites/token.ts'
import { blobPath } from '#federation/wire/protocol.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { KEY_KINDS } from '#operator/bootstrap/keyring.ts'
import { requireSecret, writeSecret } from '#operator/bootstrap/trust.ts'
import { ensureIdentity } from '#site-agent/state.ts'
import { sumBy } from '#util/sum.ts'
import { type Center, eventually, startCenter } from './center.ts'
import {
  WARD_MODEL,
  WARD_PATH,
  WARD_ROWS,
  WARD_TRAINING,
  createVisits,
  toModelFile,
  wardCampaign,
  wardModel,
  wardProfile,
} from './manifests.ts'
import { runSiteLedger } from './ledger.ts'

let center: Center
let north: TestSite
let south: TestSite
const started: TestSite[] = []

const namespace = 'default'
const SERVED = { serving: { nodeSelector: {}, includeSites: true } }
const AT_SOUTH = {
  participants: { profiles: ['wards'], nodeSelector: { matchLabels: { [SITE_LABEL]: 'south' } } },
}
const BALANCED = { training: { ...WARD_TRAINING, classWeights: 'Balanced' } }

const apply = (...items: object[]) => center.apply(namespace, ...items)
const waitForCampaign = (name: string, type: string, reason?: string) =>
  eventually(`${name} to have ${type} ${reason ?? ''}`, async () => {
    const campaign = await center.client.get(federatedRounds, { namespace, name })
    const found = campaign && findCondition(campaign, type)
    if (reason ? found?.reason === reason : found?.status === 'True') return campaign?.status
    throw new Error(JSON.stringify(campaign?.status))
  })
const waitForSite = (name: string, reason: string) =>
  eventually(`${name} to be ${reason}`, async () => {
    const site = await center.client.get(sites, { name })
    return site && findCondition(site, 'Ready')?.reason === reason && site.status
  })
const waitForVersion = ({ port }: TestSite, version: number) =>
  eventually(
    `version ${version} to be served`,
    async () => (await fetch(`http://127.0.0.1:${port}/v2/models/risk/versions/${version}/ready`)).ok,
  )
const waitForConnection = (site: TestSite, text: string) =>
  eventually(text, async () => (await site.readStatus())?.connection.startsWith(text))

async function start(name: string, seed: number, others = {}): Promise<TestSite> {
  const file = join(center.folder, `secret-${name}.csv`)
  await writeFile(file, createVisits(seed))
  const site = await startSite({
    ...center,
    name,
    hub: `127.0.0.1:${center.port}`,
    flags: [`--dataset=visits=${file}`],
    ...others,
  })
  started.push(site)
  return site
}

async function readSent(site: TestSite) {
  const lines = (await site.command('log', '--json')).trim().split('\n')
  return lines.map(
    (line) => JSON.parse(line) as { campaign?: string; kind: string; round?: number; bytes: number },
  )
}

beforeAll(async () => {
  center = await startCenter()
  ;[north, south] = await Promise.all([
    start('north', 1),
    start('south', 2, { policy: { formatVersion: 1 } }),
  ])
  await center.kubectl(['create', 'namespace', 'other'])
  await center.apply(
    'other',
    toModelFile('ward', WARD_MODEL),
    wardModel('foreign', 'None', { ...SERVED, inputs: undefined }),
  )
  await apply(
    north.manifest,
    south.manifest,
    wardProfile(),
    toModelFile('ward', WARD_MODEL),
    wardModel('risk', 'Standard', SERVED),
    wardModel('plain', 'None'),
  )
})

afterAll(async () => {
  await Promise.all(started.map(({ program }) => program.kill()))
  await center.stop()
})

it('waits for both owners, then trains, serves the result and logs what was sent', async () => {
  await Promise.all(['north', 'south'].map((name) => waitForSite(name, 'Connected')))
  await apply(wardCampaign('first', 'risk', 2, BALANCED))
  const asked = await Promise.all([north, south].map((site) => site.reach('first', 'AwaitingApproval')))
  expect(await waitForCampaign('first', 'Progressing', 'AwaitingApproval')).toMatchObject({
    excluded: { AwaitingApproval: 2 },
  })
  expect(await north.command('pending')).toMatch(/Columns: "age", "dose"\n.*Your data It fits/s)
  expect(await north.command('pending', '--verbose')).toContain('columns: ["age","dose"]')
  expect(await north.command('log')).not.toContain('default/first')

  await Promise.all([north, south].map((site, index) => site.command('approve', asked[index]!.id!)))
  const { history } = await waitForCampaign('first', 'Complete')
  expect(history).toMatchObject([2, 1].map((round) => ({ round, updates: 2, evaluations: 2 })))
  expect(history![0]!.metrics['accuracy']).toBeGreaterThan(0.85)
  await waitForVersion(north, 2)
  const sent = await readSent(north)
  expect(sent.filter(({ kind }) => kind === 'update')).toMatchObject(
    [1, 2].map((round) => ({ campaign: 'default/first', round, bytes: 6 * 4 })),
  )
  expect(sent.map(({ kind }) => kind)).toEqual(
    expect.arrayContaining(['status', 'serving', 'hello', 'summary', 'evaluation']),
  )
  expect(await readFile(north.paths.orders, 'utf8')).not.toContain(WARD_PATH)
})

it('keeps an approval for the retrained model under a policy, and a denial blocks no quorum', async () => {
  await apply(wardCampaign('again', 'risk', 2, BALANCED))
  await south.reach('again', 'Accepted')
  const { id } = await north.reach('again', 'AwaitingApproval')
  await north.command('deny', id!, '--reason=no ethics vote')
  expect(
    (await waitForCampaign('again', 'ParticipantsAvailable', 'SiteRefused')).participants?.slice(0, 1),
  ).toMatchObject([
    {
      node: 'north',
      reason: 'SiteRefused',
      message: "the site's owner has denied the campaign: no ethics vote",
    },
  ])
  expect(await center.cli('why', 'again')).toContain('no ethics vote')
  await apply(wardCampaign('again', 'risk', 1, BALANCED))
  expect((await waitForCampaign('again', 'Complete')).history).toMatchObject([
    { wanted: 1, updates: 1 },
    { wanted: 1, updates: 1 },
  ])
})

it('runs Statistics and Evaluation tasks, and hides the paths in a failure', async () => {
  await south.setPolicy({ approval: 'Automatic', messages: 'Full' })
  const task = {
    ...AT_SOUTH,
    rounds: undefined,
    training: undefined,
    completion: { minUpdates: 1, maxAttempts: 1 },
  }
  const count = (name: string) =>
    wardCampaign(name, '', 1, {
      ...task,
      modelRef: undefined,
      task: { type: 'Statistics', statistics: { columns: [{ name }] } },
    })
  await apply(
    count('age'),
    count('weight'),
    wardCampaign('score', 'risk', 1, { ...task, task: { type: 'Evaluation' } }),
  )
  expect((await waitForCampaign('age', 'Complete')).statistics).toMatchObject({ columns: [{ count: 240 }] })
  expect(Number((await waitForCampaign('score', 'Complete')).metric)).toBeGreaterThan(0.85)
  const failed = await waitForCampaign('weight', 'Failed')
  expect(failed.participants?.[0]?.message).toContain('weight')
  expect(JSON.stringify(failed)).not.toContain('secret-')
})

it("spends the site's own budget, and refuses the campaign that would exceed it", async () => {
  await south.setPolicy({
    approval: 'Automatic',
    datasets: { visits: { budget: { epsilon: 4, delta: 1e-5 } } },
  })
  await apply(wardCampaign('private', 'plain', 1, { ...AT_SOUTH, ...WARD_ROWS }))
  await waitForCampaign('private', 'Complete')
  await apply(wardCampaign('greedy', 'plain', 1, { ...AT_SOUTH, ...WARD_ROWS }))
  expect((await south.reach('greedy', 'Refused')).message).toContain("the site's budget is 4")
  expect(await south.command('status')).toMatch(/epsilon (3|2\.9\d*) of 4 is spent/)
})

it('runs a registered trainer only after approval, and counts each update once although the site is killed', async () => {
  await center.kubectl(['delete', 'federatedround', 'greedy'])
  const disturb = async (round: number): Promise<void> => {
    if (round === 1) await south.program.kill().then(() => south.program.start())
  }
  expect(await runSiteLedger(center, [south], { rounds: 3, pauseSeconds: 0.5, disturb })).toEqual([])
})

it('grows masked trees only where a policy names them, and logs the bytes that the hub has received', async () => {
  const policy = { datasets: { visits: { allow: ['Training', 'Survey', 'Trees'] } } }
  const guests = await Promise.all(
    ['east', 'west'].map((name, index) =>
      start(name, 3 + index, { policy: { ...policy, approval: 'Automatic', serve: false } }),
    ),
  )
  await south.setPolicy(policy)
  const trees = {
    rounds: 3,
    trainer: { type: 'Trees', trees: { depth: 2 } },
    training: { loss: WARD_TRAINING.loss, classWeights: 'Balanced' },
  }
  await apply(
    ...guests.map(({ manifest }) => manifest),
    wardModel('forest', 'None'),
    wardCampaign('trees', 'forest', 3, trees),
  )
  expect((await north.reach('trees', 'Refused')).message).toContain('does not allow Trees')
  const { id, review } = await south.reach('trees', 'AwaitingApproval')
  expect(review?.join('\n')).toContain('masked in groups of at least 3')
  await south.command('approve', id!)

  const { history = [] } = await waitForCampaign('trees', 'Complete')
  expect(history).toMatchObject([3, 2, 1].map((round) => ({ round, updates: 3 })))
  expect(history[0]!.metrics['accuracy']).toBeGreaterThan(0.7)
  const sent = (await readSent(south)).filter(({ campaign }) => campaign === 'default/trees')
  const uploads = sent.filter(({ kind }) => /update|histograms/i.test(kind))
  const rounds = await eventually('the record', async () => {
    const campaign = await center.client.get(federatedRounds, { namespace, name: 'trees' })
    const found = await center.client.get(campaignRecords, { namespace, name: getRecordName(campaign!) })
    const counted = found?.spec.rounds.filter(({ bytesUp }) => bytesUp !== undefined)
    return counted?.length === 3 && counted
  })
  // The hub counts three uploads of the same size, without the trailer that the masks add to each.
  expect(uploads).toMatchObject(
    rounds.map(({ round, bytesUp = 0 }) => ({
      kind: 'maskedHistograms',
      round,
      bytes: bytesUp / 3 + 4 * TRAILER_WORDS,
    })),
  )
  // A bin takes 12 bytes. Each of the two columns has 1,025 in round 1, and then at most 65 in each of three leaves.
  expect(review?.join('\n')).toMatch(/about 25 kB in round 1, .* at most 4.7 kB in each later round/)
  expect(uploads.map(({ bytes }, index) => bytes < (index === 0 ? 25_000 : 4700))).not.toContain(false)
  expect(await south.command('log')).toMatch(
    new RegExp(`3 maskedHistograms +${sumBy(uploads, ({ bytes }) => bytes)} bytes  masked sums`),
  )

  // A retraining starts from the ensemble, and the approval still covers it.
  await apply(wardCampaign('more-trees', 'forest', 3, { ...trees, ...AT_SOUTH }))
  const later = await eventually('a verdict', async () =>
    (await south.readStatus())?.campaigns.find(
      (each) => each.name.endsWith('/more-trees') && each.state !== 'Checking',
    ),
  )
  expect(later).toMatchObject({ state: 'Accepted', id })
  await center.kubectl(['delete', 'federatedround/more-trees', 'site/east', 'site/west'])
  await Promise.all(guests.map(({ program }) => program.kill()))
})

it('lets a site that only evaluates keep worse trees from replacing the ensemble', async () => {
  const allow = ['Training', 'Survey', 'Trees', 'PlainHistograms']
  await south.setPolicy({ datasets: { visits: { allow } } })
  const judge = { ...wardProfile({ matchLabels: { [SITE_LABEL]: 'north' } }), metadata: { name: 'judge' } }
  await apply(
    judge,
    wardCampaign('stump', 'forest', 1, {
      rounds: 1,
      trainer: { type: 'Trees', trees: { depth: 1, histograms: 'Plain' } },
      training: { loss: WARD_TRAINING.loss },
      evaluators: { profiles: ['judge'], mustImprove: true },
    }),
  )
  for (const site of [north, south]) {
    const { id, summary } = await site.reach('stump', 'AwaitingApproval')
    expect(JSON.stringify(summary).includes('to be an evaluator')).toBe(site === north)
    await site.command('approve', id!)
  }
  const status = await waitForCampaign('stump', 'Improved', 'NotImproved')
  expect(status).toMatchObject({
    baseVersion: 2,
    history: [{ updates: 1 }],
    evaluators: { samples: 220, improved: false },
  })
  expect(status.modelVersion).toBeUndefined()
  expect(status.evaluators?.base?.['accuracy']).toBeGreaterThan(0.7)
  const sent = (await readSent(north)).filter(({ campaign }) => campaign === 'default/stump')
  expect(sent.filter(({ kind }) => kind !== 'hello')).toMatchObject(
    [0, 1].map((round) => ({ kind: 'evaluation', round })),
  )
})

/** Downloads a model's newest version with north's key. */
async function download(
  model: { namespace: string; name: string },
  name = 'north',
): Promise<number | undefined> {
  const { secret } = await ensureIdentity(north.paths, undefined)
  const authority = await readFile(join(center.folder, 'keys/ca.crt'), 'utf8')
  const token = createSiteToken(createDocumentSigner(secret), { site: name, issuedMs: Date.now() })
  const http = new HubHttp({
    host: '127.0.0.1',
    port: center.port,
    authority,
    readToken: () => Promise.resolve(token),
  })
  const { digest } = (await center.client.get(edgeModels, model))!.status!.versions![0]!
  const response = await http.send({
    method: 'HEAD',
    path: blobPath(digest),
    signal: AbortSignal.timeout(60_000),
  })
  http.destroy()
  return response.statusCode
}

it('gives a site only the models of its namespaces, and only under its own name', async () => {
  expect(await download({ namespace, name: 'risk' })).toBe(200)
  expect(await download({ namespace: 'other', name: 'foreign' })).toBe(404)
  expect(await download({ namespace, name: 'risk' }, 'south')).toBe(401)
})

it('serves after a reboot without the hub, and follows a replacement of all keys that it has missed', async () => {
  await waitForVersion(north, 3)
  await Promise.all([north.program.kill(), center.hub.kill()])
  await eventually('the agent to exit', () =>
    fetch(`http://127.0.0.1:${north.port}`).then(
      () => false,
      () => true,
    ),
  )
  for (const kind of Object.values(KEY_KINDS)) {
    const secret = await requireSecret({ ...center, namespace: 'tributary-system' }, kind.secret)
    await writeSecret(center.client, secret, await kind.generate(Date.now()))
  }
  north.program.start()
  await Promise.all([waitForVersion(north, 3), center.restartOperator(), center.mountKeys()])
  await waitForConnection(north, 'not connected')
  center.hub.start()
  await waitForConnection(north, 'connected')
  await apply(wardModel('fresh', 'None', SERVED))
  const served = () =>
    fetch(`http://127.0.0.1:${north.port}/v2/models/fresh/ready`).then(({ status }) => status)
  await expect.poll(served, { timeout: 240_000 }).toBe(200)
})

it('expects no model at a site whose owner has turned serving off', async () => {
  await south.setPolicy({ serve: false })
  const read = async () =>
    (await center.client.get(edgeModels, { namespace, name: 'fresh' }))?.status?.updated
  await expect.poll(read, { timeout: 240_000 }).toBe('1/1')
})

it('revokes a site that is deleted, and one whose name a Node takes', async () => {
  await waitForConnection(south, 'connected')
  await center.client.delete(sites, { name: 'north' })
  await center.client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'south' } })
  await waitForSite('south', 'NameConflict')
  for (const site of [north, south])
    await waitForConnection(site, `not connected: the center has no Site ${site.name}`)
  expect(await download({ namespace, name: 'risk' })).toBe(401)
})
