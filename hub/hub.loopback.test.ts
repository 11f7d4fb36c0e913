// Tests whole campaigns over real TLS: planning, training, merging, evaluation and publishing. Also covers failing
// participants and hub restarts between these stages.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { encodeUpdate } from '#federation/codecs/codec.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { verifyManifest } from '#federation/artifact/manifest.ts'
import { Change_Kind, RoundState_Phase, type Change } from '#federation/wire/generated/tributary.ts'
import { bearer, call, floats, patch } from './testing/clients.ts'
import { agentToken, operatorToken, podToken, tinyModel } from './testing/fakes.ts'
import { CAMPAIGN, campaignPlan, MODEL } from '#federation/coordinator/testing/plans.ts'
import { modelPlan, Scenario, until } from './testing/scenario.ts'

let scenario: Scenario
beforeEach(async () => {
  scenario = await Scenario.start()
})
afterEach(async () => scenario.stop())

async function sendBoth(): Promise<void> {
  const a = scenario.participant('a')
  const b = scenario.participant('b')
  const updates = [
    await scenario.buildUpdate(a, 'a', floats(1, 1, 1, 1), 1),
    await scenario.buildUpdate(b, 'b', floats(4, 4, 4, 4), 2),
  ]
  for (const update of updates) {
    const answer = await patch(scenario.endpoint, update, { token: podToken(update.participant) })
    expect(answer.status).toBe(201)
  }
  await Promise.all([scenario.evaluate(a, 10, { loss: 1 }), scenario.evaluate(b, 30, { loss: 2 })])
}

describe('campaign', () => {
  it('runs from plan to published version', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    await sendBoth()
    const { current, history, publishedRound } = await scenario.waitForPhase(RoundState_Phase.DONE)
    expect(publishedRound).toBe(0)
    expect(current).toMatchObject({
      received: 2,
      wanted: 2,
      samples: 3,
      metrics: { loss: 1.75 },
      trainingLoss: 0.5,
    })
    expect(history).toHaveLength(1)
    expect((await scenario.blob(current?.parametersDigest ?? '')).body).toEqual(floats(3, 3, 3, 3))

    const { desired, stream } = scenario.follow('a')
    await until(() => desired.at(-1)?.models[0]?.version === 1)
    expect(await scenario.publish(1)).toMatchObject({
      version: 2,
      participants: 2,
      samples: 3,
      metrics: { loss: 1.75 },
    })
    expect(await scenario.publish(1)).toMatchObject({ version: 2 })
    await until(() => desired.at(-1)?.models[0]?.version === 2)

    expect(await scenario.campaign()).toMatchObject({
      modelUid: MODEL,
      publishedRound: 1,
      publishedVersion: 2,
    })

    const envelope = await scenario.blob(desired.at(-1)?.models[0]?.manifest?.digest ?? '', agentToken('a'))
    const manifest = verifyManifest(envelope.body, [scenario.test.verificationKey])
    expect(manifest).toMatchObject({
      namespace: 'city',
      name: 'traffic',
      version: 2,
      campaign: CAMPAIGN,
      round: 1,
    })
    const file = await scenario.blob(manifest.model.digest, agentToken('a'))
    expect(file.body).toEqual(tinyModel(Float32Array.of(3, 3, 3, 3)))
    const { versions } = await scenario.model()
    expect(versions.map(({ version, parentDigest }) => [version, parentDigest])).toEqual([
      [2, versions[1]?.digest],
      [1, ''],
    ])
    stream.cancel()
  })

  it('tells its pods the reason when it finishes', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const a = scenario.participant('a')
    await a.waitFor('train')
    await scenario.applyCampaign({ finished: true, finishedReason: 'Completed' })
    expect((await a.waitFor('finished')).reason).toBe('Completed')
  })

  it('keeps only the last merged parameters after it finishes', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    await sendBoth()
    const first = (await scenario.waitForPhase(RoundState_Phase.DONE)).current?.parametersDigest ?? ''
    const { round } = campaignPlan()
    if (!round) throw new Error('unreachable')
    await scenario.applyCampaign({ round: { ...round, round: 2, participants: ['a'], minimumUpdates: 1 } })
    const update = await scenario.buildUpdate(scenario.participant('a'), 'a', floats(1, 1, 1, 1))
    expect((await patch(scenario.endpoint, update, { token: podToken('a') })).status).toBe(201)
    const last = (await scenario.waitForPhase(RoundState_Phase.EVALUATING)).current?.parametersDigest ?? ''
    expect((await scenario.blob(first)).status).toBe(200)
    await scenario.applyCampaign({ round: undefined, finished: true, finishedReason: 'Completed' })
    expect([(await scenario.blob(first)).status, (await scenario.blob(last)).status]).toEqual([404, 200])
  })

  it('starts the next round from the merged parameters and applies the new updates on top of them', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    await sendBoth()
    const { current } = await scenario.waitForPhase(RoundState_Phase.DONE)
    const round = {
      round: 2,
      attempt: 1,
      participants: ['a'],
      minimumUpdates: 1,
      deadlineSeconds: 60,
      rounds: 3,
      population: 2,
    }
    await scenario.applyCampaign({ round })
    const a = scenario.participant('a')
    const { parameters } = await a.waitFor('train', 2)
    expect(parameters?.digest).toBe(current?.parametersDigest)
    const update = await scenario.buildUpdate(a, 'a', floats(0.5, -1, 0, 2))
    expect((await patch(scenario.endpoint, update, { token: podToken('a') })).status).toBe(201)
    const { current: second } = await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    expect((await scenario.blob(second?.parametersDigest ?? '')).body).toEqual(floats(3.5, 2, 3, 5))
  })

  it('carries accepted updates into the next attempt after a missed quorum', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const a = scenario.participant('a')
    const b = scenario.participant('b')
    const update = await scenario.buildUpdate(a, 'a', floats(2, 2, 2, 2))
    await patch(scenario.endpoint, update, { token: podToken('a') })
    const { round } = await b.waitFor('train')
    const failure = { round, reason: 'DatasetUnreadable', message: 'no such file' }
    b.send({ kind: { $case: 'failure', value: failure } })
    const short = await scenario.waitForPhase(RoundState_Phase.SHORT)
    expect(short.current).toMatchObject({ received: 1, wanted: 2 })
    expect(short.participants[1]).toMatchObject({ node: 'b', failureReason: 'DatasetUnreadable' })

    const again = {
      round: 1,
      attempt: 2,
      participants: ['b'],
      minimumUpdates: 2,
      deadlineSeconds: 60,
      rounds: 3,
      population: 2,
    }
    await scenario.applyCampaign({ round: again })
    const second = await scenario.buildUpdate(b, 'b', floats(4, 4, 4, 4))
    expect((await patch(scenario.endpoint, second, { token: podToken('b') })).status).toBe(201)
    await scenario.evaluate(b, 1, { loss: 1 })
    const done = await scenario.waitForPhase(RoundState_Phase.DONE)
    expect((await scenario.blob(done.current?.parametersDigest ?? '')).body).toEqual(floats(3, 3, 3, 3))
  })

  it('merges an update in the second attempt if the update arrived between the two attempts', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const a = scenario.participant('a')
    const b = scenario.participant('b')
    const update = await scenario.buildUpdate(a, 'a', floats(2, 2, 2, 2))
    await b.waitFor('train')
    b.send({ kind: { $case: 'failure', value: { round: 1, reason: 'DatasetUnreadable', message: '' } } })
    await scenario.waitForPhase(RoundState_Phase.SHORT)
    expect((await patch(scenario.endpoint, update, { token: podToken('a') })).status).toBe(201)
    expect((await scenario.waitForPhase(RoundState_Phase.SHORT)).current).toMatchObject({ received: 1 })
    const { round } = campaignPlan()
    await scenario.applyCampaign({ round: { ...round!, attempt: 2, minimumUpdates: 1 } })
    const second = await scenario.buildUpdate(b, 'b', floats(4, 4, 4, 4))
    expect((await patch(scenario.endpoint, second, { token: podToken('b') })).status).toBe(201)
    expect((await scenario.waitForPhase(RoundState_Phase.EVALUATING)).current).toMatchObject({
      received: 2,
      wanted: 2,
    })
  })

  it("accepts a reconnected node's update from the previous attempt, even if the node was not selected again", async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const a = scenario.participant('a')
    const b = scenario.participant('b')
    const update = await scenario.buildUpdate(a, 'a', floats(2, 2, 2, 2))
    a.cancel()
    const failure = { round: 1, reason: 'DatasetUnreadable', message: 'no such file' }
    await b.waitFor('train')
    b.send({ kind: { $case: 'failure', value: failure } })
    await scenario.waitForPhase(RoundState_Phase.SHORT)
    const { round } = campaignPlan()
    await scenario.applyCampaign({ round: { ...round!, attempt: 2, participants: ['b'], minimumUpdates: 1 } })
    await scenario.restart()
    await scenario.participant('a', 1).waitFor('train', 1)
    expect((await patch(scenario.endpoint, update, { token: podToken('a') })).status).toBe(201)
    const second = await scenario.buildUpdate(scenario.participant('b'), 'b', floats(4, 4, 4, 4))
    expect((await patch(scenario.endpoint, second, { token: podToken('b') })).status).toBe(201)
    expect((await scenario.waitForPhase(RoundState_Phase.EVALUATING)).current).toMatchObject({
      received: 2,
      wanted: 2,
    })
  })

  it('treats an invalid evaluation as a participant failure', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign({
      round: {
        round: 1,
        attempt: 1,
        participants: ['a'],
        minimumUpdates: 1,
        deadlineSeconds: 60,
        rounds: 3,
        population: 2,
      },
    })
    const a = scenario.participant('a')
    const update = await scenario.buildUpdate(a, 'a', floats(2, 2, 2, 2))
    await patch(scenario.endpoint, update, { token: podToken('a') })
    await scenario.evaluate(a, 1, { loss: 1e308 })
    const done = await scenario.waitForPhase(RoundState_Phase.DONE)
    expect(done.current).toMatchObject({ evaluations: 0, metrics: {} })
    expect(done.participants[0]).toMatchObject({ node: 'a', failureReason: 'EvaluationRefused' })
    expect(done.participants[0]?.failureMessage).toContain('metric loss is 1e+308')
  })

  it('pauses while the plan has no round, and then resumes the same round', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const a = scenario.participant('a')
    await a.waitFor('train')
    await scenario.applyCampaign({ round: undefined })
    await a.waitForIdle('RoundPaused')
    await scenario.applyCampaign()
    expect((await a.waitFor('train')).round).toBe(1)
  })

  it('fails with a reason when the model cannot be compiled for its training settings', async () => {
    await scenario.modelReady()
    const { training } = campaignPlan()
    if (!training) throw new Error('unreachable')
    const settings = { loss: { type: 'Huber' }, optimizer: { type: 'SGD' }, batchSize: 8 }
    await scenario.applyCampaign({ training: { ...training, training: JSON.stringify(settings) } })
    await until(async () => (await scenario.campaign()).failureReason !== '')
    await scenario.restart()
    expect(await scenario.campaign()).toMatchObject({
      failureReason: 'TrainingNotPossible',
      failureMessage: 'this loss is impossible',
    })
  })

  it('fails without retrying when the merged parameters are not finite', async () => {
    await scenario.modelReady()
    const alone = {
      attempt: 1,
      participants: ['a'],
      minimumUpdates: 1,
      deadlineSeconds: 60,
      rounds: 3,
      population: 2,
    }
    await scenario.applyCampaign({ round: { round: 1, ...alone } })
    const a = scenario.participant('a')
    for (const round of [1, 2]) {
      await scenario.applyCampaign({ round: { round, ...alone } })
      await a.waitFor('train', round)
      const update = await scenario.buildUpdate(a, 'a', floats(3e38, 0, 0, 0))
      expect((await patch(scenario.endpoint, update, { token: podToken('a') })).status).toBe(201)
      if (round === 1) await scenario.evaluate(a, 1, { loss: 1 })
      if (round === 1) await scenario.waitForPhase(RoundState_Phase.DONE)
    }
    await until(async () => (await scenario.campaign()).failureReason !== '')
    expect(await scenario.campaign()).toMatchObject({
      failureReason: 'MergeDiverged',
      failureMessage: expect.stringContaining('value 0 of the merged parameters') as string,
    })
    await a.waitForIdle('MergeDiverged')
  })

  it("uses the plan's strategy, and rejects a quorum that is too low for that strategy", async () => {
    await scenario.modelReady()
    const { training } = campaignPlan()
    if (!training) throw new Error('unreachable')
    const strategy = JSON.stringify({ type: 'TrimmedMean', trimmed: 1 })
    const nodes = ['a', 'b', 'c', 'd']
    const round = { round: 1, attempt: 1, minimumUpdates: 3, deadlineSeconds: 60, rounds: 3, population: 4 }
    const participants = nodes.map((node) => ({ node, pod: `pod-${node}` }))
    const plan = {
      training: { ...training, strategy },
      participants,
      round: { ...round, participants: nodes },
    }
    await expect(
      scenario.applyCampaign({ ...plan, round: { ...plan.round, minimumUpdates: 2 } }),
    ).rejects.toMatchObject({ details: expect.stringContaining('needs at least 3 updates') as string })
    await scenario.applyCampaign(plan)
    for (const [index, node] of nodes.slice(0, 3).entries()) {
      const update = await scenario.buildUpdate(scenario.participant(node), node, floats(index, 1, 2, 3))
      expect((await patch(scenario.endpoint, update, { token: podToken(node) })).status).toBe(201)
    }
    const d = scenario.participant('d')
    await d.waitFor('train')
    d.send({ kind: { $case: 'failure', value: { round: 1, reason: 'DatasetUnreadable', message: '' } } })
    const { current } = await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    expect((await scenario.blob(current?.parametersDigest ?? '')).body).toEqual(floats(1, 1, 2, 3))
  })

  it('merges the decoded values of a valid update but rejects an update that cannot be decoded', async () => {
    await scenario.modelReady()
    const { training } = campaignPlan()
    if (!training) throw new Error('unreachable')
    const transfer = JSON.stringify({ upload: { codec: { type: 'Float16' } } })
    const alone = { round: 1, attempt: 1, participants: ['a'], minimumUpdates: 1, deadlineSeconds: 60 }
    const round = { ...alone, rounds: 3, population: 2 }
    await scenario.applyCampaign({ training: { ...training, transfer }, round })
    const a = scenario.participant('a')
    const layout = updateLayout([{ shape: [4], trainable: true }])
    const good = encodeUpdate(Float32Array.of(1, 0.5, -2, 0), layout, { type: 'Float16' }, 0)
    const damaged = good.map((_byte) => 0xff)
    const wrong = await scenario.buildUpdate(a, 'a', damaged)
    const rejection = await patch(scenario.endpoint, wrong, { token: podToken('a') })
    expect([rejection.status, rejection.body.toString()]).toEqual([
      422,
      expect.stringContaining('UpdateRefused'),
    ])
    const update = await scenario.buildUpdate(a, 'a', good)
    expect((await patch(scenario.endpoint, update, { token: podToken('a') })).status).toBe(201)
    const { current } = await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    expect((await scenario.blob(current?.parametersDigest ?? '')).body).toEqual(floats(1, 0.5, -2, 0))
  })

  it('removes its state and blobs when it is deleted', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const a = scenario.participant('a')
    const { parameters } = await a.waitFor('train')
    const remove = scenario.clients.control.deleteCampaign.bind(scenario.clients.control)
    await call(remove, { uid: CAMPAIGN }, operatorToken)
    expect((await scenario.campaign()).known).toBe(false)
    expect((await scenario.blob(parameters?.digest ?? '')).status).toBe(404)
    expect(await a.waitFor('finished')).toEqual({ reason: 'CampaignDeleted' })
    a.cancel()
    await a.ended
    await call(remove, { uid: CAMPAIGN }, operatorToken)
  })

  it('triggers an operator notification only when its state changes', async () => {
    const changes: Change[] = []
    const watch = scenario.clients.control.watch({}, bearer(operatorToken))
    watch.on('data', (change: Change) => changes.push(change))
    watch.on('error', () => undefined)
    await scenario.modelReady()
    await until(() => changes.some(({ kind, uid }) => kind === Change_Kind.MODEL && uid === MODEL))
    await scenario.applyCampaign()
    await until(() => changes.some(({ kind, uid }) => kind === Change_Kind.CAMPAIGN && uid === CAMPAIGN))
    await until(async () => (await scenario.campaign()).current !== undefined)
    // Notifications are ordered, so a change to another model acts as a barrier.
    const others: string[] = []
    const barrier = async (): Promise<void> => {
      const uid = `e0000000-0000-4000-8000-00000000010${others.push('')}`
      await scenario.applyModel(modelPlan({ uid, name: `another-${others.length}` }))
      await until(() => changes.some((change) => change.uid === uid))
    }
    const countChanges = (): number => changes.filter(({ uid }) => [MODEL, CAMPAIGN].includes(uid)).length
    await barrier()
    const countBefore = countChanges()
    await scenario.applyCampaign()
    await scenario.applyModel()
    await barrier()
    expect(countChanges()).toBe(countBefore)
    watch.cancel()
    const late: Change[] = []
    const second = scenario.clients.control.watch({}, bearer(operatorToken))
    second.on('data', (change: Change) => late.push(change))
    second.on('error', () => undefined)
    await until(() => new Set(late.map(({ uid }) => uid)).size === 2 + others.length)
    second.cancel()
  })
})

describe('hub restart', () => {
  it('resumes a campaign in every phase without losing accepted updates', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign()
    const update = await scenario.buildUpdate(scenario.participant('a'), 'a', floats(1, 1, 1, 1), 1)
    expect((await patch(scenario.endpoint, update, { token: podToken('a') })).status).toBe(201)
    await scenario.restart()
    expect((await scenario.campaign()).current).toMatchObject({
      phase: RoundState_Phase.COLLECTING,
      received: 1,
    })
    expect((await patch(scenario.endpoint, update, { token: podToken('a') })).status).toBe(201)
    const b = scenario.participant('b')
    const other = await scenario.buildUpdate(b, 'b', floats(4, 4, 4, 4), 2)
    expect((await patch(scenario.endpoint, other, { token: podToken('b') })).status).toBe(201)
    await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    await scenario.restart()
    await scenario.evaluate(scenario.participant('b'), 1, { loss: 1 })
    const a = scenario.participant('a')
    await scenario.evaluate(a, 1, { loss: 3 })
    const { current } = await scenario.waitForPhase(RoundState_Phase.DONE)
    expect(current?.metrics).toEqual({ loss: 2 })
    await scenario.restart()
    expect(await scenario.publish(1)).toMatchObject({ version: 2 })
    await scenario.restart()
    expect((await scenario.model()).versions).toHaveLength(2)
  })
})

describe('node whose name ends in .tmp', () => {
  it('keeps its update across a hub restart', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign({
      participants: ['b', 'edge.tmp'].map((node) => ({ node, pod: `pod-${node}` })),
      round: {
        round: 1,
        attempt: 1,
        participants: ['b', 'edge.tmp'],
        minimumUpdates: 2,
        deadlineSeconds: 60,
        rounds: 3,
        population: 2,
      },
    })
    const update = await scenario.buildUpdate(
      scenario.participant('edge.tmp'),
      'edge.tmp',
      floats(1, 1, 1, 1),
    )
    expect((await patch(scenario.endpoint, update, { token: podToken('edge.tmp') })).status).toBe(201)
    await scenario.restart()
    expect((await scenario.campaign()).current).toMatchObject({ received: 1 })
  })
})
