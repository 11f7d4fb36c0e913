import { describe, expect, it } from 'vitest'
import type { RolloutRecord } from './rollout-file.ts'
import { TestHub, type TestReport } from './testing/test-hub.ts'

const DAY = 86_400
const ALL = { nodes: '100%', minReadySeconds: 0 }
const ONE_DAY = [{ nodes: 1, minReadySeconds: DAY }, ALL]
const GATES = [{ metric: 'errorRate', atMost: 0.05 }]
/** The window opens at 02:00. The tests begin shortly after midnight, while it is closed. */
const WINDOWS = [{ schedule: '0 2 * * *', durationSeconds: 3600, timeZone: 'UTC' }]

/** Six nodes that serve version 1. Each online node repeats its last report whenever time passes. */
class Fleet {
  readonly hub: TestHub
  readonly #spec: object
  readonly #reports = new Map<string, TestReport>()

  constructor(spec: object) {
    const nodes = ['a', 'b', 'c', 'd', 'e', 'f']
    this.#spec = { steps: ONE_DAY, ...spec }
    this.hub = new TestHub(nodes, this.#spec)
    this.hub.publish()
    for (const node of nodes) this.report(node, { version: 1 })
  }

  /** The online nodes that were sent version 2. */
  get canaries(): string[] {
    return [...this.#reports.keys()].filter((node) => this.hub.desired(node) === 2)
  }

  /** Publishes version 2. The canaries have not responded yet. */
  static async start(spec: object = {}): Promise<{ fleet: Fleet; canary: string }> {
    const fleet = new Fleet(spec)
    await fleet.wait(300)
    fleet.hub.publish()
    await fleet.hub.decide(1)
    return { fleet, canary: fleet.canaries[0] ?? '' }
  }

  edit(fields: object, held: string[] = []): void {
    this.hub.apply({ ...this.#spec, ...fields }, { held })
  }

  report(node: string, report: TestReport): void {
    this.#reports.set(node, report)
    this.hub.report(node, report)
  }

  async load(report: TestReport = { version: 2 }) {
    for (const node of this.canaries) this.report(node, report)
    return this.hub.decide()
  }

  cut(...nodes: string[]): void {
    for (const node of nodes) {
      this.#reports.delete(node)
      this.hub.disconnect(node)
    }
  }

  /** Lets time pass. The hub decides twice, because replacing a canary takes two decisions. */
  async wait(seconds: number) {
    for (const [node, report] of this.#reports) this.hub.report(node, report)
    this.hub.nowMs += seconds * 1000
    for (const [node, report] of this.#reports) this.hub.report(node, report)
    await this.hub.decide()
    return this.hub.decide()
  }
}

const PREPARED = { version: 1, preparedVersion: 2 }

describe('a canary that leaves', () => {
  it('is replaced at once if the version never reached it, and gets the stable version when it returns', async () => {
    const { fleet, canary } = await Fleet.start()
    fleet.cut(canary)
    expect((await fleet.wait(1)).stepNodes).toEqual([{ name: fleet.canaries[0], state: 'Pending' }])
    fleet.report(canary, { version: 1 })
    await fleet.wait(1)
    expect([fleet.hub.desired(canary), fleet.canaries.length]).toEqual([1, 1])
  })

  it.each([
    { when: 'while it loads', spec: {}, report: { version: 1 }, seconds: 1, isBlamed: true },
    { when: 'during a long download', spec: {}, report: { version: 1 }, seconds: 3000, isBlamed: true },
    { when: 'soon after its switch', spec: {}, report: { version: 2 }, seconds: 500, isBlamed: true },
    { when: 'after 22 hours', spec: {}, report: { version: 2 }, seconds: 80_000, isBlamed: false },
    { when: 'before its window', spec: { windows: WINDOWS }, report: PREPARED, seconds: 1, isBlamed: false },
    { when: 'in its window', spec: { windows: WINDOWS }, report: PREPARED, seconds: 6000, isBlamed: true },
    {
      when: 'unconfirmed',
      spec: { requireConfirmation: true },
      report: PREPARED,
      seconds: 1,
      isBlamed: false,
    },
    {
      when: 'in a shadow trial before its window',
      spec: { windows: WINDOWS, steps: [{ nodes: 1, shadowPercent: 10 }] },
      report: PREPARED,
      seconds: 1,
      isBlamed: true,
    },
    {
      when: 'within the budget, as the only node,',
      spec: { maxFailedNodes: 1 },
      report: { version: 1 },
      seconds: 1,
      isBlamed: true,
    },
    {
      when: 'with a failed download',
      spec: {},
      report: { version: 1, failure: { reason: 'DownloadFailed', version: 2 } },
      seconds: 1,
      isBlamed: false,
    },
  ])('$when blocks the step: $isBlamed', async ({ spec, report, seconds, isBlamed }) => {
    for (const restarts of [false, true]) {
      const { fleet, canary } = await Fleet.start(spec)
      await fleet.load(report)
      await fleet.wait(seconds)
      fleet.cut(canary)
      if (restarts) fleet.hub.restart()
      await fleet.wait(100)
      expect(fleet.canaries).toEqual([])
      const { reason } = await fleet.wait(100)
      expect([reason === 'CanariesLost', fleet.canaries.length]).toEqual([isBlamed, isBlamed ? 0 : 1])
    }
  })

  it('is replaced only once, in case the version takes nodes down slowly', async () => {
    const { fleet } = await Fleet.start()
    const lost = []
    for (let turn = 0; turn < 4; turn++) {
      await fleet.load()
      await fleet.wait(1000)
      lost.push(...fleet.canaries)
      fleet.cut(...fleet.canaries)
      await fleet.wait(200)
    }
    const { reason, message } = await fleet.wait(1)
    expect([lost.length, reason]).toEqual([2, 'CanariesLost'])
    expect(message).toContain(`that were sent version 2 have disconnected: ${lost.sort().join(', ')}`)
    fleet.edit({}, lost)
    await fleet.wait(1)
    expect(fleet.canaries).toHaveLength(1)
  })

  it('is replaced only once before its window, because it switches there even if it is offline', async () => {
    const { fleet } = await Fleet.start({ windows: WINDOWS })
    let prepared = 0
    for (let turn = 0; turn < 4; turn++) {
      await fleet.load(PREPARED)
      prepared += fleet.canaries.length
      fleet.cut(...fleet.canaries)
      await fleet.wait(200)
    }
    expect(prepared).toBe(2)
  })

  it('is replaced again if the version never reached its replacement', async () => {
    const { fleet, canary } = await Fleet.start()
    await fleet.load()
    await fleet.wait(1000)
    fleet.cut(canary)
    await fleet.wait(170)
    await fleet.hub.decide(20)
    fleet.cut(...fleet.canaries)
    expect([(await fleet.wait(200)).reason, fleet.canaries.length]).toEqual(['RollingOut', 1])
  })

  it('stays blamed if the user pauses before the hub has noticed the loss', async () => {
    const { fleet, canary } = await Fleet.start()
    fleet.hub.receive(canary)
    fleet.edit({ paused: true })
    await fleet.hub.decide(1)
    await fleet.hub.decide(1)
    fleet.cut(canary)
    fleet.edit({})
    expect([(await fleet.wait(200)).reason, fleet.canaries]).toEqual(['CanariesLost', []])
  })

  it.each([
    { leaving: 1, endsAfter: DAY },
    { leaving: 2, endsAfter: DAY + 80_200 },
  ])(
    'prolongs the soak only if most canaries are replaced ($leaving of 3)',
    async ({ leaving, endsAfter }) => {
      const { fleet } = await Fleet.start({ steps: [{ nodes: 3, minReadySeconds: DAY }, ALL] })
      await fleet.load()
      await fleet.wait(80_000)
      fleet.cut(...fleet.canaries.slice(0, leaving))
      await fleet.wait(200)
      await fleet.load()
      expect([(await fleet.wait(endsAfter - 80_201)).step, (await fleet.wait(1)).step]).toEqual([1, 2])
    },
  )

  it("does not end its step's soak early by leaving only nodes that have soaked", async () => {
    const { fleet, canary } = await Fleet.start({
      steps: [ONE_DAY[0], { nodes: 2, minReadySeconds: DAY }, ALL],
    })
    await fleet.load()
    await fleet.wait(DAY)
    await fleet.load()
    await fleet.wait(1000)
    fleet.cut(...fleet.canaries.filter((node) => node !== canary))
    expect([(await fleet.wait(200)).step, fleet.canaries.length]).toEqual([2, 2])
  })

  it('does not end its step by leaving before it has switched', async () => {
    const steps = [{ nodes: 1, minReadySeconds: 0 }, { nodes: 2, minReadySeconds: DAY }, ALL]
    const { fleet, canary } = await Fleet.start({ steps, requireConfirmation: true })
    await fleet.load()
    const second = fleet.canaries.find((node) => node !== canary) ?? ''
    fleet.report(second, PREPARED)
    await fleet.wait(DAY)
    fleet.cut(second)
    expect([(await fleet.wait(1)).step, (await fleet.wait(200)).step, fleet.canaries.length]).toEqual([
      2, 2, 2,
    ])
  })

  it("completes its own soak if it returns, without waiting for its replacement's", async () => {
    const { fleet, canary } = await Fleet.start()
    await fleet.load()
    await fleet.wait(80_000)
    fleet.cut(canary)
    await fleet.wait(200)
    await fleet.load()
    fleet.report(canary, { version: 2 })
    expect([(await fleet.wait(6000)).step, (await fleet.wait(300)).step]).toEqual([1, 2])
  })

  it('is not replaced after the last step has completed without it', async () => {
    const { fleet, canary } = await Fleet.start({ steps: [{ nodes: 2, minReadySeconds: 0 }] })
    await fleet.load()
    await fleet.wait(1000)
    fleet.cut(canary)
    expect(await fleet.wait(DAY)).toMatchObject({ reason: 'AwaitingPin', chosen: 2 })
  })

  it('keeps its place while the fleet reconnects after an outage', async () => {
    const { fleet, canary } = await Fleet.start()
    await fleet.load()
    await fleet.wait(1000)
    fleet.cut(...fleet.hub.plan.servingNodes)
    await fleet.wait(3000)
    fleet.report(canary === 'a' ? 'b' : 'a', { version: 1 })
    await fleet.wait(30)
    expect(fleet.canaries).toEqual([])
    await fleet.wait(30)
    expect(fleet.canaries).toHaveLength(1)
  })
})

it('replaces a held canary, which keeps the version', async () => {
  const { fleet, canary } = await Fleet.start()
  await fleet.load()
  fleet.edit({}, [canary])
  await fleet.wait(1)
  expect([fleet.canaries.length, fleet.hub.desired(canary)]).toEqual([2, 2])
})

describe('the progress deadline', () => {
  const STALLED = 'ProgressDeadlineExceeded'
  const MEASURED = {
    steps: [{ nodes: 1, minReadySeconds: 0 }, ALL],
    gates: GATES,
    progressDeadlineSeconds: 600,
  }

  it.each([
    { wait: 'a pause', interrupt: (fleet: Fleet) => fleet.edit({ paused: true }) },
    { wait: 'a hold of all nodes', interrupt: (fleet: Fleet) => fleet.edit({}, fleet.hub.plan.servingNodes) },
    {
      wait: 'an outage of the hub',
      interrupt: ({ hub }: Fleet) => {
        hub.nowMs += DAY * 1000
        hub.restart()
      },
      seconds: 0,
    },
  ])('counts the time before and after $wait', async ({ interrupt, seconds = DAY }) => {
    const { fleet } = await Fleet.start(MEASURED)
    await fleet.load()
    await fleet.wait(400)
    interrupt(fleet)
    await fleet.wait(0)
    await fleet.wait(seconds)
    fleet.edit({})
    await fleet.wait(0)
    expect([(await fleet.wait(190)).reason, (await fleet.wait(20)).reason]).toEqual(['Measuring', STALLED])
    fleet.hub.restart()
    expect((await fleet.wait(0)).reason).toBe(STALLED)
  })

  it.each([
    { spec: { windows: WINDOWS }, report: PREPARED, reason: 'WaitingForWindow' },
    { spec: { requireConfirmation: true }, report: PREPARED, reason: 'AwaitingConfirmation' },
    { spec: { steps: [{ nodes: 1, shadowPercent: 10 }] }, report: PREPARED, reason: 'RollingOut' },
    { spec: { steps: ONE_DAY }, report: { version: 2 }, reason: 'Soaking' },
    { spec: { requireConfirmation: true }, report: { version: 1 }, reason: STALLED },
    {
      spec: { windows: [{ ...WINDOWS[0], schedule: '0 2 30 2 *' }] },
      report: { version: 1 },
      reason: STALLED,
    },
    {
      spec: { windows: WINDOWS },
      report: { version: 1, failure: { reason: 'DownloadFailed', version: 2 } },
      reason: STALLED,
    },
  ])('gives $reason with $spec and the report $report', async ({ spec, report, reason }) => {
    const { fleet } = await Fleet.start({ ...MEASURED, ...spec })
    await fleet.load(report)
    expect((await fleet.wait(3000)).reason).toBe(reason)
  })

  it('is exceeded if a restarting agent never finishes its soak', async () => {
    const { fleet } = await Fleet.start({
      steps: [{ nodes: 1, minReadySeconds: 1000 }],
      progressDeadlineSeconds: 600,
    })
    const reasons = []
    for (let restart = 0; restart < 3; restart++) {
      await fleet.load({ version: 0 })
      await fleet.load()
      reasons.push((await fleet.wait(900)).reason)
    }
    expect(reasons).toEqual(['Soaking', 'Soaking', STALLED])
  })

  it('is persisted ten times, and not at all once it is exceeded', async () => {
    const { fleet } = await Fleet.start({ ...MEASURED, progressDeadlineSeconds: 6000 })
    await fleet.load()
    const records = new Set<RolloutRecord | undefined>()
    for (let minute = 0; minute < 200; minute++) {
      await fleet.wait(60)
      records.add(fleet.hub.stored)
    }
    expect(records.size).toBe(1 + 10)
  })
})

describe('a rollback', () => {
  it('comes before the next candidate, which may wait for a confirmation', async () => {
    const spec = { steps: [{ nodes: '100%' }], requireConfirmation: true }
    const { fleet, canary } = await Fleet.start(spec)
    await fleet.load()
    fleet.hub.publish()
    fleet.edit({ abort: { version: 2 } })
    expect([(await fleet.wait(1)).candidate, fleet.hub.desired(canary)]).toEqual([3, 1])
    fleet.report(canary, { version: 1 })
    await fleet.wait(1)
    expect(fleet.hub.desired(canary)).toBe(3)
  })

  it('is skipped on a node that cannot load the stable version', async () => {
    const { fleet, canary } = await Fleet.start({ steps: [{ nodes: '100%' }], requireConfirmation: true })
    await fleet.load()
    fleet.hub.publish()
    fleet.edit({ abort: { version: 2 } })
    fleet.report(canary, { version: 2, failure: { reason: 'ModelUnusable', version: 1 } })
    await fleet.wait(1)
    fleet.report(canary, { version: 2, preparedVersion: 3 })
    await fleet.wait(1)
    expect(fleet.hub.desired(canary)).toBe(3)
  })

  it('names an offline node that may have switched in its window, and a pause that holds the next version', async () => {
    const { fleet, canary } = await Fleet.start({ windows: WINDOWS })
    await fleet.load(PREPARED)
    fleet.cut(canary)
    fleet.hub.publish()
    fleet.edit({ abort: { version: 2 }, paused: true })
    fleet.hub.restart()
    expect((await fleet.wait(1)).message).toContain(
      `may have switched to it: ${canary}; version 3 waits, because spec.rollout.paused is true`,
    )
  })

  it('is not finished while no node has moved', async () => {
    const { fleet } = await Fleet.start({ steps: [ALL] })
    fleet.cut('f')
    await fleet.load()
    fleet.cut(...fleet.hub.plan.servingNodes)
    fleet.edit({ reject: { versions: [2] } })
    await fleet.wait(1)
    const { reason, message } = await fleet.wait(DAY)
    expect(reason).toBe('RollingBack')
    expect(message).toContain('5 nodes were last seen on version 2: a, b, c, d, e')
  })

  it('waits three minutes for an offline node, and then names it', async () => {
    const { fleet, canary } = await Fleet.start()
    await fleet.load()
    fleet.cut(canary)
    fleet.edit({ abort: { version: 2 } })
    expect((await fleet.wait(1)).reason).toBe('RollingBack')
    await fleet.wait(180)
    fleet.hub.restart()
    const { reason, message } = await fleet.wait(1)
    expect(reason).toBe('RolledBack')
    expect(message).toContain(
      `5 of 5 connected nodes serve version 1; 1 node was last seen on version 2: ${canary}`,
    )
  })
})

describe('a rollout that release 0.5.0 stored', () => {
  async function upgrade(fleet: Fleet, edit: (record: RolloutRecord) => RolloutRecord = (record) => record) {
    const { progress, ...record } = fleet.hub.stored!
    const { risks: _risks, clock: _clock, ...candidate } = progress.candidate!
    fleet.hub.stored = edit({ ...record, progress: { ...progress, candidate } })
    fleet.hub.nowMs += 2 * DAY * 1000
    fleet.hub.restart()
    await fleet.wait(0)
    return fleet.wait(200)
  }

  it.each([
    { canary: 'was never reached', report: undefined },
    { canary: 'left before its window', report: PREPARED },
    { canary: 'left at an unknown time after its switch', report: { version: 2 } },
  ])('continues if its canary $canary', async ({ report }) => {
    const { fleet, canary } = await Fleet.start()
    if (report) await fleet.load(report)
    fleet.cut(canary)
    const state = await upgrade(fleet)
    expect([state.reason, fleet.canaries.length]).toEqual(['RollingOut', 1])
  })

  it('does not start a displaced version when its candidate is aborted', async () => {
    const fleet = new Fleet({})
    await fleet.wait(1)
    for (const version of [2, 3]) fleet.hub.publish(version)
    await fleet.wait(1)
    fleet.edit({ abort: { version: 3 } })
    const state = await upgrade(fleet, (record) => ({
      ...record,
      progress: { ...record.progress, displaced: [2] },
    }))
    expect(state).toMatchObject({ stable: 1, candidate: 0, waiting: [], refused: [3] })
  })
})
