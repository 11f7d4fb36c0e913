import { describe, expect, it } from 'vitest'
import { RolloutRecord } from './rollout-file.ts'
import { TestHub } from './testing/test-hub.ts'

const NODES = ['a', 'b', 'c', 'd']
const ALL = { nodes: '100%', minReadySeconds: 0 }
const STEPS = [{ nodes: 1, minReadySeconds: 600 }, { nodes: 2, minReadySeconds: 86_400 }, ALL]
const ERROR_GATE = [{ metric: 'errorRate', atMost: 0.05 }]

const errors = (bad: number, total: number) => [{ version: 2, metric: 'errorRate', bad, total }]
const desiredVersions = (hub: TestHub): string =>
  hub.plan.servingNodes.map((node) => hub.desired(node)).join('')
const nodesAssigned = (hub: TestHub, version: number) =>
  hub.plan.servingNodes.filter((node) => hub.desired(node) === version)

/** Makes every agent load its desired version. */
async function syncAgents(hub: TestHub, afterSeconds = 0) {
  await hub.decide(afterSeconds)
  await hub.decide()
  for (const node of hub.plan.servingNodes) hub.report(node, { version: hub.desired(node) })
  return hub.decide()
}

/** Sets up a rollout: all nodes serve version 1, and the hub has just sent version 2 to the nodes of the first step. */
async function start(spec: object = {}, nodes = NODES) {
  const hub = new TestHub(nodes, { steps: STEPS, ...spec })
  hub.publish()
  await syncAgents(hub)
  hub.publish()
  await hub.decide()
  const edit = (fields: object): void => hub.apply({ steps: STEPS, ...spec, ...fields })
  return { hub, edit, canary: nodesAssigned(hub, 2)[0] ?? '' }
}

describe('canary failures', () => {
  it.each([
    ...['ModelUnusable', 'ModelSetAside', 'ModelFailing'].map((reason) => ({ reason, refused: [2] })),
    ...['AgentSilent', 'DownloadFailed', 'DiskUnusable', 'InternalError', 'ManifestUntrusted', 'Unheard'].map(
      (reason) => ({ reason, refused: [] }),
    ),
  ])(
    'sets the rejected versions to $refused when the canary reports $reason',
    async ({ reason, refused }) => {
      const { hub, canary } = await start()
      hub.report(canary, { version: 1, failure: { reason, version: 2 } })
      const state = await hub.decide()
      expect(state.refused).toEqual(refused)
      expect(state.message).toMatch(new RegExp(`${canary}(: | \\()${reason}`))
    },
  )

  it('rejects only the failed version and does not roll out skipped versions', async () => {
    const { hub, canary } = await start()
    for (const version of [3, 4]) hub.publish(version)
    hub.report(canary, { version: 1, failure: { reason: 'ModelUnusable', version: 2 } })
    await hub.decide()
    const next = await hub.decide()
    expect(next).toMatchObject({ candidate: 4, refused: [2] })
    expect(next.lastRejection).toContain(`version 2 failed on 1 node (${canary}: ModelUnusable`)
    hub.report(nodesAssigned(hub, 4)[0]!, { version: 1, failure: { reason: 'ModelUnusable', version: 4 } })
    await hub.decide()
    expect(await hub.decide()).toMatchObject({ candidate: 0, refused: [2, 4], waiting: [] })
  })

  it('tolerates the same number of failures after a hub restart', async () => {
    const { hub } = await start({
      steps: [{ nodes: 4, minReadySeconds: 600 }],
      maxFailedNodes: '25%',
      gates: ERROR_GATE,
    })
    await syncAgents(hub)
    hub.restart()
    hub.report('a', { version: 2, counts: errors(40, 100) })
    expect(await hub.decide()).toMatchObject({ candidate: 2, refused: [] })
  })

  it('counts a node with a full disk against maxFailedNodes', async () => {
    const { hub } = await start({ steps: [ALL], maxFailedNodes: 1 })
    for (const node of NODES.slice(1)) hub.report(node, { version: 2 })
    hub.report('a', { version: 1, failure: { reason: 'DiskUnusable', version: 2 } })
    expect(await hub.decide()).toMatchObject({ stable: 2, reason: 'AgentsFailing' })
  })

  it('blocks a step that lost 9 of 10 canaries until the user promotes it, even after a hub restart', async () => {
    const nodes = Array.from({ length: 100 }, (_, index) => `n${index}`)
    const { hub, edit } = await start({ steps: [{ nodes: 10, minReadySeconds: 600 }, ALL] }, nodes)
    await syncAgents(hub)
    const lost = nodesAssigned(hub, 2).slice(1)
    const reportOthers = (): void => {
      for (const node of nodes) if (!lost.includes(node)) hub.report(node, { version: hub.desired(node) })
    }
    for (const node of lost) hub.disconnect(node)
    const state = await hub.decide(601)
    expect(state).toMatchObject({ reason: 'CanariesLost', chosen: 10, refused: [] })
    expect(state.message).toContain('and 4 more disconnected soon after receiving version 2')
    hub.restart()
    reportOthers()
    expect(await hub.decide(601)).toMatchObject({ reason: 'CanariesLost', chosen: 10 })
    edit({ promote: { version: 2, step: 1 } })
    await hub.decide()
    reportOthers()
    expect(await hub.decide()).toMatchObject({ stable: 2 })
  })

  it('advances when a canary disconnects after its soak time', async () => {
    const { hub, canary } = await start({ steps: [{ nodes: 2, minReadySeconds: 600 }, ALL] })
    await syncAgents(hub)
    hub.nowMs += 600_000
    hub.report(canary, { version: 2 })
    hub.disconnect(canary)
    expect(await hub.decide()).toMatchObject({ step: 2 })
  })
})

it.each([
  { what: 'removing the first step', steps: STEPS.slice(1), step: 1 },
  { what: 'prepending a step', steps: [{ nodes: 1, minReadySeconds: 3600 }, ...STEPS], step: 1 },
  { what: 'changing a later step', steps: [...STEPS.slice(0, 2), { nodes: 4 }], step: 2 },
])('does not shorten the soak time after $what during hub downtime', async ({ steps, step }) => {
  const { hub, edit } = await start()
  await syncAgents(hub)
  expect(await syncAgents(hub, 600)).toMatchObject({ step: 2, reason: 'Soaking' })
  edit({ steps })
  hub.restart()
  expect(await syncAgents(hub, 60)).toMatchObject({ step, chosen: 2, reason: 'Soaking' })
})

describe('spec.rollout requests', () => {
  it('reports a skipped version as lost, without suggesting another promote request', async () => {
    const { hub, edit } = await start()
    edit({ promote: { version: 3 } })
    await hub.decider.restore({ stable: 2, refused: [3], skipped: [3] })
    const lastRejection = 'version 3 was lost, and skipped by spec.recovery.skipVersions'
    expect(await hub.decide()).toMatchObject({ stable: 2, lastRejection, warnings: [] })
  })

  it.each([
    { stable: 1, warnings: [expect.stringContaining('not repeated after the hub was restored')] },
    { stable: 2, warnings: [] },
  ])(
    'warns about an unapplied promote request after a restore, unless version 2 is stable (stable: $stable)',
    async ({ stable, warnings }) => {
      const { hub, edit } = await start()
      edit({ promote: { version: 2 } })
      await hub.decider.restore({ stable, refused: [] })
      expect(await hub.decide()).toMatchObject({ stable, warnings })
    },
  )

  it('rolls back the canary on abort without affecting the next version', async () => {
    const { hub, edit } = await start()
    await syncAgents(hub)
    edit({ abort: { version: 2 } })
    const state = await syncAgents(hub)
    expect([state.reason, state.refused, desiredVersions(hub)]).toEqual(['RolledBack', [2], '1111'])
    hub.publish()
    expect(await syncAgents(hub)).toMatchObject({ candidate: 3, reason: 'Soaking', warnings: [] })
  })

  it('rolls back past skipped versions to the previous stable version when the user rejects a version', async () => {
    const { hub, edit } = await start({ steps: [ALL] })
    for (const version of [3, 4]) hub.publish(version)
    await syncAgents(hub)
    expect(await syncAgents(hub)).toMatchObject({ stable: 4, previous: 2 })
    edit({ reject: { versions: [4] } })
    expect(hub.decider.base?.version).toBe(2)
    expect(await syncAgents(hub)).toMatchObject({
      stable: 2,
      candidate: 0,
      refused: [4],
      reason: 'RolledBack',
    })
    expect(hub.stored?.back).toEqual({ version: 2, nodes: NODES })
    edit({ reject: { versions: [4] }, retry: { version: 3 } })
    expect(await syncAgents(hub)).toMatchObject({ stable: 3, reason: 'AllAgentsUpdated' })
  })

  it('applies each retry id once and ignores failures from before the retry', async () => {
    const { hub, edit, canary } = await start()
    const fail = () => hub.report(canary, { version: 1, failure: { reason: 'ModelFailing', version: 2 } })
    fail()
    await hub.decide()
    edit({ retry: { version: 2 } })
    await hub.decide()
    expect([(await hub.decide()).refused, desiredVersions(hub)]).toEqual([[], '1111'])
    hub.report(canary, { version: 1 })
    await hub.decide()
    const first = hub.decider.getTarget(canary)?.handling
    expect(first).toMatchObject({ candidate: true, attempt: 1000 })
    fail()
    await hub.decide()
    hub.restart()
    expect(await syncAgents(hub)).toMatchObject({ candidate: 0, refused: [2] })
    edit({ retry: { version: 2, id: 1 } })
    expect(await syncAgents(hub)).toMatchObject({ candidate: 2, refused: [] })
    expect(hub.decider.getTarget(canary)?.handling?.attempt).toBe(1001)
  })

  it.each([
    { agent: 'keeps its counts', counts: errors(100, 1100), refused: [] },
    { agent: 'resets its counts', counts: errors(0, 1000), refused: [] },
    { agent: 'reports new errors', counts: errors(200, 200), refused: [2] },
  ])(
    'sets the rejected versions to $refused after a retry when the agent $agent',
    async ({ counts, refused }) => {
      const { hub, edit, canary } = await start({ gates: ERROR_GATE })
      hub.report(canary, { version: 2, counts: errors(100, 100) })
      expect((await hub.decide()).refused).toEqual([2])
      hub.report(canary, { version: 1, counts: errors(100, 100) })
      edit({ retry: { version: 2 } })
      await hub.decide()
      hub.report(canary, { version: 2, counts })
      const state = await hub.decide()
      expect([state.refused, state.gates[0]?.verdict]).toEqual([
        refused,
        refused.length > 0 ? 'Failed' : 'Passed',
      ])
    },
  )

  it('applies a promote request once to the given step, or to the whole rollout if it names no step', async () => {
    const { hub, edit } = await start()
    const promote = { version: 2, step: 1 }
    edit({ promote })
    expect(await syncAgents(hub)).toMatchObject({ step: 2, reason: 'Soaking' })
    edit({ promote, steps: STEPS.slice(1) })
    expect(await syncAgents(hub)).toMatchObject({ step: 1, reason: 'Soaking' })
    edit({ promote: { version: 2 } })
    expect(await syncAgents(hub)).toMatchObject({ stable: 2, reason: 'AllAgentsUpdated', warnings: [] })
    hub.publish()
    expect(await syncAgents(hub)).toMatchObject({ candidate: 3, step: 1 })
  })

  it.each([
    [{ abort: { version: 9 } }, 'abort names version 9: the model has no such version, only 2, 1'],
    [{ reject: { versions: [9] } }, 'reject names version 9: the model has no such version'],
    [{ retry: { version: 9 } }, 'retry names version 9: the model has no such version'],
    [{ promote: { version: 9 } }, 'promote names version 9: the model has no such version'],
    [{ abort: { version: 1 } }, 'its rollout is over'],
    [{ reject: { versions: [1] } }, 'no earlier stable version is known'],
    [{ retry: { version: 2 } }, 'its rollout was still running'],
    [{ promote: { version: 2, step: 4 } }, 'there are only 3 steps'],
  ])('ignores %j and reports a warning', async (fields, warning) => {
    const { hub, edit } = await start()
    edit(fields)
    const state = await syncAgents(hub)
    expect(state).toMatchObject({ stable: 1, candidate: 2, step: 1, refused: [] })
    expect(state.warnings).toEqual([expect.stringContaining(warning)])
  })
})

describe('a pin below the stable version', () => {
  async function pinFirstOfThree() {
    const { hub, edit } = await start({ steps: [ALL] })
    await syncAgents(hub)
    edit({ version: 1 })
    hub.publish()
    await syncAgents(hub)
    return { hub, edit }
  }

  it.each(['restart', 'restore'])('keeps the displaced version queued across a %s', async (event) => {
    const { hub, edit } = await pinFirstOfThree()
    edit({ version: 1, reject: { versions: [3] } })
    if (event === 'restart') hub.restart()
    else await hub.decider.restore({ stable: 1, refused: [3] })
    expect(await syncAgents(hub)).toMatchObject({ reason: 'Pinned', waiting: [2] })
    expect(hub.decider.neededVersions).toContain(2)
    edit({})
    expect(await syncAgents(hub)).toMatchObject({ stable: 2, reason: 'AllAgentsUpdated', refused: [3] })
  })

  it.each(['restart', 'restore'])(
    'does not start the displaced version after the newest one has failed, even after a %s',
    async (event) => {
      const { hub, edit } = await pinFirstOfThree()
      const backup = hub.stored
      edit({})
      await hub.decide()
      hub.report('a', { version: 3 })
      hub.report('b', { version: 1, failure: { reason: 'ModelUnusable', version: 3 } })
      await hub.decide()
      if (event === 'restore') hub.stored = backup
      hub.restart()
      if (event === 'restore') await hub.decider.restore({ stable: 1, refused: [3] })
      expect(await syncAgents(hub)).toMatchObject({ candidate: 0, waiting: [], reason: 'RolledBack' })
      expect(desiredVersions(hub)).toBe('1111')
    },
  )

  it.each([{}, { version: 3 }])(
    'rolls back to the pinned version if the one that followed it by %j is rejected',
    async (fields) => {
      const { hub, edit } = await pinFirstOfThree()
      edit(fields)
      expect(await syncAgents(hub)).toMatchObject({ stable: 3, previous: 1 })
      edit({ reject: { versions: [3] } })
      expect(await syncAgents(hub)).toMatchObject({ stable: 1, candidate: 0, reason: 'RolledBack' })
    },
  )

  it('resumes the rollout of the displaced version after a second pin', async () => {
    const { hub, edit } = await pinFirstOfThree()
    edit({ reject: { versions: [3] } })
    expect(await hub.decide()).toMatchObject({ candidate: 2 })
    edit({ version: 1 })
    expect(await hub.decide()).toMatchObject({ candidate: 0, waiting: [2] })
  })
})

describe('base version for campaigns', () => {
  it('is the stable or pinned version, not a candidate or a version above the pin', async () => {
    const { hub, edit } = await start({ steps: [ALL] })
    expect(hub.decider.base?.version).toBe(1)
    await syncAgents(hub)
    expect(hub.decider.base?.version).toBe(2)
    edit({ version: 1 })
    expect(hub.decider.base?.version).toBe(1)
    hub.publish()
    const state = await syncAgents(hub)
    expect([hub.decider.base?.version, state.reason, state.waiting]).toEqual([1, 'Pinned', [2, 3]])
    expect(state.message).toContain('versions blocked by the pin: 3, 2')
  })

  it('is the newest version if no node serves the model', async () => {
    const { hub } = await start({}, [])
    expect(hub.decider.base?.version).toBe(2)
  })
})

describe('downgrade protection', () => {
  async function createRestoredHub(versions: number[], refused: number[], loaded: number[]) {
    const hub = new TestHub(NODES, { steps: STEPS, retry: { version: 6 } })
    for (const version of versions) hub.publish(version)
    await hub.decider.restore({ stable: 2, refused })
    NODES.forEach((node, index) => hub.report(node, { version: loaded[index] ?? 0 }))
    return hub
  }

  it('keeps newer versions on nodes after a restore unless they were rejected', async () => {
    const hub = await createRestoredHub([2, 4, 5], [5, 6], [2, 4, 4, 5])
    expect(await hub.decide()).toMatchObject({ stable: 2, candidate: 0, ahead: [4], refused: [5, 6] })
    expect(desiredVersions(hub)).toBe('2442')
  })

  it('keeps a newer version that a node reports between decisions, even if its agent restarts', async () => {
    const hub = await createRestoredHub([2, 4], [6], [2, 2, 2, 2])
    await hub.decide()
    hub.report('a', { version: 4 })
    expect(desiredVersions(hub)).toBe('4222')
    hub.report('a', { version: 0, failure: { reason: 'AgentSilent', version: 4 } })
    await hub.decide()
    expect(desiredVersions(hub)).toBe('4222')
  })

  it.each([
    { ahead: ['a'], want: { stable: 4 } },
    { ahead: NODES, want: { stable: 2, candidate: 7 } },
  ])('does not let nodes with a newer version block the rollout (nodes: $ahead)', async ({ ahead, want }) => {
    const hub = await createRestoredHub([2, 4], [], [2, 2, 2, 2])
    await hub.decide()
    hub.publish(7)
    for (const node of ahead) hub.report(node, { version: 7 })
    hub.apply({ steps: ahead.length === 1 ? [ALL] : STEPS })
    expect(await syncAgents(hub)).toMatchObject(want)
    expect(nodesAssigned(hub, 7)).toEqual(ahead)
  })

  it('rolls back a node that was offline while a version was pinned', async () => {
    const { hub, edit } = await start({ steps: [ALL] })
    await syncAgents(hub)
    hub.disconnect('a')
    edit({ version: 1 })
    await hub.decide()
    edit({ paused: true })
    await hub.decide()
    expect(hub.desired('a')).toBe(1)
  })
})

describe('rollout status', () => {
  it.each([
    { shadowPercent: 10, preparedVersion: 2, isNamed: true },
    { shadowPercent: 10, preparedVersion: 0, isNamed: false },
    { shadowPercent: 0, preparedVersion: 2, isNamed: false },
  ])(
    'lists a node as shadowing only while it runs a shadow trial: %j',
    async ({ shadowPercent, preparedVersion, isNamed }) => {
      const { hub, canary } = await start({ steps: [{ nodes: 1, shadowPercent }] })
      hub.report(canary, { version: 1, preparedVersion })
      const { reason, message } = await hub.decide()
      expect([reason, message.includes(`; shadowing on ${canary}:`)]).toEqual(['RollingOut', isNamed])
    },
  )

  it.each([
    {
      selected: [],
      reason: 'NoMatchingNodes',
      message: 'the nodeSelector of step 1 matches no serving node',
    },
    { selected: ['a'], reason: 'RollingOut', message: 'not connected: a' },
  ])('reports $reason when the nodeSelector matches $selected', async ({ selected, reason, message }) => {
    const hub = new TestHub(NODES, {})
    hub.publish()
    await syncAgents(hub)
    hub.disconnect('a')
    hub.apply({ steps: STEPS }, { selected: [selected] })
    hub.publish()
    const state = await hub.decide()
    expect([state.reason, state.stepNodes]).toEqual([
      reason,
      selected.map((name) => ({ name, state: 'Disconnected' })),
    ])
    expect(state.message).toContain(message)
  })

  it.each([
    [{ metric: 'errorRate', atMost: 0.05 }, 0.03, 'at most 0.05'],
    [{ metric: 'accuracy', atLeast: 0.9 }, 0.97, 'at least 0.9'],
    [{ metric: 'accuracy', worseByAtMost: 0.02 }, 0.97, 'at most 0.02 worse than the stable version'],
    [{ metric: 'latencyP95Seconds', atMost: 0.2 }, 0.97, 'at least 0.95 within 0.2 s'],
  ])('reports gate %j in the unit of its metric', async (gate, value, limit) => {
    const { hub, canary } = await start({ gates: [gate] })
    hub.report(canary, { version: 2, counts: [{ version: 2, metric: gate.metric, bad: 3, total: 100 }] })
    expect((await hub.decide()).gates).toMatchObject([{ value, limit, total: 100 }])
  })
})

describe('rollout.json', () => {
  const RECORD_0_2_0 = {
    progress: {
      stable: 1,
      candidate: { version: 3, step: 1, stepSinceMs: 5 },
      refused: [{ version: 2, reason: 'GateFailed', message: 'bad', atMs: 4 }],
    },
    told: ['a', 'b'],
    back: { version: 1, nodes: ['a'] },
  }

  it('resumes from the step saved by release 0.2.0, without adding formatVersion to the file', async () => {
    const hub = new TestHub(NODES, { steps: STEPS })
    for (const version of [1, 2, 3]) hub.publish(version)
    hub.stored = RECORD_0_2_0
    hub.restart()
    expect(await hub.decide()).toMatchObject({ candidate: 3, step: 2, stepSinceUnixMs: 5, refused: [2] })
    expect(desiredVersions(hub)).toBe('3311')
    expect(hub.stored).not.toHaveProperty('formatVersion')
  })

  it('accepts formatVersion 1 and rejects higher versions', () => {
    const isAccepted = (formatVersion: number) =>
      RolloutRecord.safeParse({ ...RECORD_0_2_0, formatVersion }).success
    expect([1, 2].map(isAccepted)).toEqual([true, false])
  })
})
