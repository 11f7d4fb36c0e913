// What happens to accounts and campaigns in each situation that the guide describes, through the real reconcilers.
import { beforeEach, describe, expect, it } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { accountEpsilon } from '#crds/privacy-budget/account.ts'
import type { Account, Entry } from '#crds/privacy-budget/privacy-budget.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { pods } from '#operator/kube/resources.ts'
import {
  deviceProfiles,
  edgeModels,
  federatedRounds,
  privacyBudgets,
} from '#operator/runtime/custom-resources.ts'
import { createBudget, createCampaign, createWorld, DATASET, toRef } from './fixture.ts'
import { NO_FAULTS, type World } from './world.ts'

let world: World
let releases: string[]

beforeEach(async () => {
  world = await createWorld()
  releases = []
  world.hub.onRelease = (uid) => releases.push(uid)
})

const getCampaign = (name = 'a') => world.list(federatedRounds).find(({ metadata }) => metadata.name === name)
const getBudget = (name = DATASET) =>
  world.list(privacyBudgets).find(({ metadata }) => metadata.name === name)!
const getCondition = (name = 'a') => findCondition(getCampaign(name)!, 'BudgetAvailable')
const getHubRound = (name = 'a') => world.hub.campaigns.get(getCampaign(name)!.metadata.uid!)?.state.current
const listEntries = (name?: string): string[] =>
  (getBudget(name).account?.entries ?? []).map(
    ({ campaign, spent, reserved, closed = 'open' }) => `${campaign} ${spent}/${reserved} ${closed}`,
  )
const edit = (spec: object, name = 'a') => world.client.mergePatch(federatedRounds, toRef(name), { spec })
const setLimit = (epsilon: number) =>
  world.client.mergePatch(privacyBudgets, toRef(DATASET), { spec: { epsilon } })

/** Reconciles until nothing changes. The hub stands still. */
async function settle(): Promise<void> {
  const snapshot = (): string =>
    JSON.stringify([
      world.list(federatedRounds),
      world.list(privacyBudgets),
      world.list(pods),
      [...world.hub.campaigns],
    ])
  for (let before = '', passes = 0; before !== snapshot(); passes++) {
    expect(passes).toBeLessThan(20)
    before = snapshot()
    await world.removeDeletedPods()
    world.sync()
    await world.reconcile(NO_FAULTS)
  }
  expect(world.errors).toEqual([])
}

/** Lets the hub work until the condition holds, or nothing moves any more. */
async function run(isDone = (): boolean => false): Promise<void> {
  await settle()
  for (let before = ''; before !== JSON.stringify([...world.hub.campaigns]) && !isDone();) {
    before = JSON.stringify([...world.hub.campaigns])
    for (const uid of world.hub.campaigns.keys()) world.hub.advance(uid)
    await settle()
  }
}

const runTo = (round: number, phase = 'COLLECTING') =>
  run(() => getHubRound()?.round === round && getHubRound()?.phase === phase)

/** A budget that holds exactly one campaign of 6 rounds, and that campaign. */
async function start(type: 'Nodes' | 'Rows' = 'Nodes', rounds = 6): Promise<void> {
  await createBudget(world, { protects: type, epsilon: 6 })
  await createCampaign(world, 'a', { type, rounds })
}

async function replaceBudget(account: Account | undefined): Promise<void> {
  const { spec } = getBudget()
  await world.client.delete(privacyBudgets, toRef(DATASET))
  await world.create(privacyBudgets, { metadata: toRef(DATASET), spec, account })
}

describe.each(['Nodes', 'Rows'] as const)('a campaign with a %s guarantee', (type) => {
  const open = type === 'Rows' ? 1 : 0

  it('reserves all rounds first, and fits a budget of its own epsilon despite hub restarts', async () => {
    await start(type)
    await settle()
    expect([listEntries(), getCondition()?.reason]).toEqual([[`a ${open}/6 open`], 'Reserved'])
    for (const [round, phase] of [
      [2, 'COLLECTING'],
      [3, 'MERGING'],
      [4, 'EVALUATING'],
    ] as const) {
      await runTo(round, phase)
      world.hub.restart()
    }
    await run()
    expect([getCampaign()?.status?.phase, listEntries(), releases.length]).toEqual([
      'Completed',
      ['a 6/6 Settled'],
      6,
    ])
    expect(getBudget().status).toMatchObject({
      campaigns: 1,
      epsilon: expect.stringMatching(/^(5\.9\d|6\.00)$/) as string,
    })
  })

  it('returns its unused rounds when it is deleted', async () => {
    await start(type)
    await runTo(3)
    await world.client.delete(federatedRounds, toRef('a'))
    await settle()
    expect([getCampaign(), listEntries()]).toEqual([undefined, [`a ${2 + open}/${2 + open} Settled`]])
  })

  it('follows changes of rounds, and keeps its reservation while suspended', async () => {
    await start(type, 3)
    await runTo(2)
    await edit({ rounds: 5, suspend: true })
    await run()
    expect([getCampaign()?.status?.phase, listEntries()]).toEqual(['Suspended', ['a 2/5 open']])
    await edit({ rounds: 3, suspend: false })
    await run()
    expect(listEntries()).toEqual(['a 3/3 Settled'])
  })

  it('is charged for its earlier rounds by a budget that is new or comes from a backup', async () => {
    await createCampaign(world, 'a', { type })
    await runTo(3)
    expect(getCondition()?.reason).toBe('NotLimited')
    await createBudget(world, { protects: type, epsilon: 6 })
    await settle()
    expect(listEntries()).toEqual([`a ${2 + open}/6 open`])
    const { account } = getBudget()
    await runTo(5)
    await replaceBudget(account)
    await settle()
    expect([listEntries(), getBudget().account?.budgetUid]).toEqual([
      [`a ${4 + open}/6 open`],
      getBudget().metadata.uid,
    ])
    await run()
    await replaceBudget(undefined)
    await settle()
    expect(listEntries()).toEqual(['a 6/6 Settled'])
  })

  it('stops at a lowered limit without a deadline, and publishes once rounds is lowered', async () => {
    await start(type)
    await runTo(3)
    await setLimit(1)
    await run()
    expect([releases.length, world.list(pods)]).toEqual([2 + open, []])
    expect(getCampaign()?.status).toMatchObject({ phase: 'Waiting' })
    expect(getCampaign()?.status?.waitingSince).toBeUndefined()
    expect(getCondition()?.message).toContain(
      `no more round would fit: set spec.rounds to ${2 + open} to finish`,
    )
    expect(findCondition(getBudget(), 'Stalled')?.reason).toBe('LimitExceeded')
    await edit({ rounds: 2 + open })
    await run()
    expect(getCampaign()?.status).toMatchObject({ phase: 'Completed', modelVersion: 'v2' })
    expect(releases).toHaveLength(2 + open)
  })

  it('returns nothing if the hub has lost its rounds', async () => {
    await start(type)
    await runTo(2)
    const backup = world.hub.backUp()
    await runTo(4)
    world.hub.restore(backup)
    for (let phase = 0; phase < 3; phase++) world.hub.advance(getCampaign()!.metadata.uid!)
    await run()
    expect(findCondition(getCampaign()!, 'Failed')?.reason).toBe('HubDataLost')
    expect([listEntries(), releases.length]).toEqual([['a 6/6 Unconfirmed'], 3 + open])
    expect(getBudget().account?.entries[0]?.knownSpent).toBe(releases.length)
  })

  it('pays again when a restore gives it a new UID', async () => {
    await start(type, 4)
    await runTo(3)
    await world.client.mergePatch(federatedRounds, toRef('a'), { metadata: { finalizers: null } })
    await world.client.delete(federatedRounds, toRef('a'))
    await createCampaign(world, 'a', { type, rounds: 2 })
    await run()
    expect(listEntries()).toEqual(['a 4/4 Unconfirmed', 'a 2/2 Settled'])
  })
})

it('charges a merge again that a restored hub repeats unnoticed', async () => {
  await start()
  await runTo(2, 'MERGING')
  const backup = world.hub.backUp()
  await runTo(2, 'EVALUATING')
  world.hub.restore(backup)
  await run()
  expect([listEntries(), releases.length, getHubRound()?.round]).toEqual([['a 6/6 open'], 6, 5])
  expect(getCondition()?.message).toMatch(/^1 more round would raise .*: set spec.rounds to 5 to finish$/)
})

describe('a campaign that does not fit', () => {
  const entry: Entry = {
    campaign: 'earlier',
    uid: 'earlier',
    createdAt: '2020-01-01T00:00:00Z',
    closed: 'Settled',
    mechanism: { type: 'Nodes', noiseMultiplier: 4 },
    reserved: 20,
    spent: 20,
    lastRound: 20,
  }
  const spec = { dataset: DATASET, protects: 'Nodes', epsilon: 8, delta: 1e-6 } as const
  const createWith = (account: Partial<Account>) =>
    world.create(privacyBudgets, {
      metadata: toRef(DATASET),
      spec,
      account: { formatVersion: 1, revision: 1, ...account },
    })

  it('says how many rounds would, and starts with that many', async () => {
    await createWith({ entries: [entry] })
    await createCampaign(world, 'a', { type: 'Nodes', epsilon: 6, maxRounds: 20 })
    await settle()
    expect(getCondition()).toMatchObject({
      status: 'False',
      reason: 'PrivacyBudgetExceeded',
      message:
        '20 rounds would raise data set scans from epsilon 6.0 to 8.9; the limit is 8; 13 rounds would fit',
    })
    await edit({ rounds: 14 })
    await settle()
    expect([world.list(pods), world.hub.campaigns.size, listEntries().length]).toEqual([[], 0, 1])
    await edit({ rounds: 13 })
    await settle()
    expect(listEntries().at(-1)).toBe('a 0/13 open')
  })

  it('starts when the winner of a race returns its rounds', async () => {
    await start()
    await createCampaign(world, 'b', { type: 'Nodes' })
    await settle()
    expect([listEntries(), getCondition('b')?.reason]).toEqual([['a 0/6 open'], 'PrivacyBudgetExceeded'])
    await world.client.delete(federatedRounds, toRef('a'))
    await settle()
    expect(listEntries()).toEqual(['a 0/0 Settled', 'b 0/6 open'])
  })

  it('reserves in no budget unless it fits into all; Nodes costs more in a Rows budget', async () => {
    await start()
    await createBudget(world, { protects: 'Rows', epsilon: 6 }, 'rows')
    await settle()
    expect([listEntries(), listEntries('rows')]).toEqual([[], []])
    expect(getCondition()?.message).toMatch(/; 1 round would fit$/)
  })

  it('does not start against an account of a newer release', async () => {
    await createWith({ formatVersion: 4, entries: [] })
    await createCampaign(world, 'a', { type: 'Nodes' })
    await settle()
    expect([getCondition()?.reason, getBudget().account?.revision, world.list(pods)]).toEqual([
      'BudgetUnreadable',
      1,
      [],
    ])
  })

  it('counts folded entries exactly, and once', async () => {
    const mechanism = { type: 'Nodes', noiseMultiplier: 60 } as const
    const entries = Array.from({ length: 200 }, (_, index) => ({ ...entry, uid: `u${index}`, mechanism }))
    await createWith({ entries })
    await settle()
    const { account, status } = getBudget()
    expect([account?.entries.length, account?.folded?.rounds, status?.campaigns]).toEqual([64, 136 * 20, 200])
    expect(accountEpsilon(spec, account, 'spent')).toBeCloseTo(accountEpsilon(spec, { entries }, 'spent'), 10)
  })
})

it('counts a finished campaign that read only its labels from the data set of a new budget', async () => {
  const later = { dataset: 'inspections', withinSeconds: 60 }
  await createCampaign(world, 'a', { type: 'Nodes', rounds: 2 })
  await run()
  // The world's profile has no sensors, which delayed labels need, so the model gets them after the training.
  await world.client.mergePatch(edgeModels, toRef('digits'), {
    spec: { outputs: [{ column: 'label', later }] },
  })
  for (const dataset of [later.dataset, 'unrelated']) {
    const spec = { dataset, protects: 'Nodes', epsilon: 8, delta: 1e-6 } as const
    await world.create(privacyBudgets, { metadata: toRef(dataset), spec })
  }
  await settle()
  expect([listEntries(later.dataset), listEntries('unrelated')]).toEqual([['a 2/2 Settled'], []])
})

describe('a campaign without a fitting guarantee', () => {
  const task = { task: { type: 'Evaluation' }, rounds: undefined, training: undefined }

  it.each([
    [{}, 'create a campaign with privacy.guarantee.type Nodes'],
    [{ type: 'Rows' }, 'create a campaign with privacy.guarantee.type Nodes'],
    [{ spec: task }, 'a task of type Evaluation has no guarantee and cannot run on it'],
  ] as const)('fails before any plan or pod (%j)', async (options, remedy) => {
    await createCampaign(world, 'a', options)
    world.sync()
    // The cache has not seen the budget.
    await createBudget(world, { protects: 'Nodes', epsilon: 6 })
    await world.reconcile(NO_FAULTS)
    expect(findCondition(getCampaign()!, 'Failed')).toMatchObject({
      reason: 'GuaranteeMissing',
      message: `PrivacyBudget scans protects the nodes of data set scans: ${remedy}`,
    })
    expect([world.list(pods), world.hub.campaigns.size]).toEqual([[], 0])
  })

  it('starts no further round once a budget appears, and continues when it is deleted', async () => {
    await createCampaign(world, 'a', {})
    await runTo(2)
    expect(getCondition()).toBeUndefined()
    await createBudget(world, { protects: 'Rows', epsilon: 6 })
    await run()
    expect([releases.length, getCondition()?.reason]).toEqual([2, 'GuaranteeMissing'])
    await world.client.delete(privacyBudgets, toRef(DATASET))
    await run()
    expect(getCampaign()?.status?.phase).toBe('Completed')
  })

  it.each([
    [404, 'Training', undefined],
    [403, 'Waiting', 'BudgetUnreadable'],
  ])('after status %i for the list of budgets is %s', async (status, phase, reason) => {
    const listAll = world.client.listAll.bind(world.client)
    world.client.listAll = (type, options) =>
      type.kind === 'PrivacyBudget'
        ? Promise.reject(new ApiError({ status, reason: '', message: 'no' }))
        : listAll(type, options)
    await createCampaign(world, 'a', {})
    await settle()
    expect([getCampaign()?.status?.phase, getCondition()?.reason]).toEqual([phase, reason])
  })
})

it('reserves nothing for a campaign that is suspended before it starts', async () => {
  await createBudget(world, { protects: 'Nodes', epsilon: 6 })
  await createCampaign(world, 'a', { type: 'Nodes', spec: { suspend: true } })
  await settle()
  expect(listEntries()).toEqual([])
})

it('reports a budget whose data set no profile has', async () => {
  await world.create(privacyBudgets, {
    metadata: toRef(DATASET),
    spec: { dataset: 'scnas', protects: 'Rows', epsilon: 1, delta: 1e-6 },
  })
  await settle()
  expect(findCondition(getBudget(), 'Ready')?.reason).toBe('DatasetUnknown')
})

describe('groups', () => {
  const PATIENTS = { protects: 'Groups' as const, groupBy: ['patient', 'ward'], epsilon: 6 }
  const ROWS = { protects: 'Rows', epsilon: 6 } as const
  const createSampled = (groupBy?: string[]) => {
    const rows = { samplingRate: 0.5, ...(groupBy && { groupBy }) }
    const guarantee = { type: 'Rows', epsilon: 6, delta: 1e-6, maxRounds: 2, rows }
    return createCampaign(world, 'a', {
      rounds: 2,
      spec: { privacy: { guarantee }, evaluation: { split: 'Random' } },
    })
  }
  const getFailure = () => findCondition(getCampaign()!, 'Failed')

  beforeEach(async () => {
    const datasets = [
      { name: DATASET, hostPath: '/srv/a.csv', labelColumns: ['label'], groupBy: PATIENTS.groupBy },
    ]
    await world.client.mergePatch(deviceProfiles, toRef('gateway'), { spec: { datasets } })
  })

  it('are charged to a budget with the same columns, and named in the status', async () => {
    await createBudget(world, PATIENTS)
    await createSampled(['ward', 'patient'])
    await run()
    expect(listEntries()).toEqual(['a 2/2 Settled'])
    expect(getBudget().account).toMatchObject({ formatVersion: 3, groupBy: PATIENTS.groupBy })
    expect(Number(getBudget().status?.epsilon)).toBeCloseTo(6, 1)
    expect(getCampaign()?.status?.privacy?.guarantee).toMatchObject({
      type: 'Groups',
      groupBy: ['ward', 'patient'],
    })
  })

  it('are adopted only by a new budget of their unit', async () => {
    await createSampled(PATIENTS.groupBy)
    await run()
    await createBudget(world, PATIENTS)
    await createBudget(world, { ...PATIENTS, groupBy: ['patient'] }, 'other')
    await createBudget(world, ROWS, 'rows')
    await settle()
    expect([DATASET, 'other', 'rows'].map(listEntries)).toEqual([['a 2/2 Settled'], [], []])
  })

  it.each([
    ['rows', [PATIENTS], undefined, 'rows.groupBy ["patient","ward"]'],
    ['other columns', [{ ...PATIENTS, groupBy: ['patient'] }], PATIENTS.groupBy, 'rows.groupBy ["patient"]'],
    ['groups in a budget for rows', [ROWS], PATIENTS.groupBy, 'Rows or Nodes and no rows.groupBy'],
    ['budgets of two units', [ROWS, PATIENTS], PATIENTS.groupBy, 'no campaign fits both'],
  ])('do not mix with other units: %s', async (_, budgets, groupBy, remedy) => {
    for (const [index, budget] of budgets.entries()) await createBudget(world, budget, `b${index}`)
    await createSampled(groupBy)
    await run()
    expect([getFailure()?.reason, releases]).toEqual(['GuaranteeMissing', []])
    expect(getFailure()?.message).toContain(remedy)
  })

  it('count an earlier campaign under Nodes as rows do, but admit no new one', async () => {
    await createCampaign(world, 'b', { type: 'Nodes', epsilon: 1, maxRounds: 1 })
    await run()
    await createBudget(world, PATIENTS)
    await createBudget(world, ROWS, 'rows')
    await settle()
    expect(getBudget().status?.epsilon).toBe(getBudget('rows').status?.epsilon)
    expect(listEntries()).toEqual(['b 1/1 Settled'])
    await world.client.delete(privacyBudgets, toRef('rows'))
    await createCampaign(world, 'a', { type: 'Nodes', epsilon: 1 })
    await settle()
    expect(getFailure()?.reason).toBe('GuaranteeMissing')
  })

  it('wait for a budget whose columns a rollback dropped', async () => {
    await createBudget(world, { protects: 'Groups', epsilon: 6 })
    await createSampled(PATIENTS.groupBy)
    await run()
    expect([getCondition()?.reason, getFailure()?.status, releases]).toEqual([
      'BudgetUnreadable',
      'False',
      [],
    ])
    await world.client.mergePatch(privacyBudgets, toRef(DATASET), { spec: { groupBy: PATIENTS.groupBy } })
    await run()
    expect(listEntries()).toEqual(['a 2/2 Settled'])
  })

  it('fail, and stay charged, if a rollback dropped the sampling rate and the columns', async () => {
    await createBudget(world, PATIENTS)
    await createSampled(PATIENTS.groupBy)
    await runTo(1)
    await edit({ privacy: { guarantee: { rows: { samplingRate: null, groupBy: null } } } })
    await createBudget(world, ROWS, 'rows')
    await settle()
    expect(getFailure()?.message).toContain('a rollback dropped')
    expect([listEntries(), listEntries('rows'), world.list(pods)]).toEqual([['a 1/1 Settled'], [], []])
  })
})
