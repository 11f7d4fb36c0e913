import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { run } from '#build/common/run.ts'
import { toolPath } from '#build/tools/tools.ts'
import type { KubeClient } from './client.ts'
import { createEventRecorder } from './events.ts'
import type { EventRecorder, EventRecorderOptions, EventSubject } from './events.ts'
import { configMaps, events } from './resources.ts'
import type { Event } from './resources.ts'
import { startFaultyCluster } from './testing/cluster.ts'
import type { FaultyCluster } from './testing/cluster.ts'
import { createHarness, until } from './testing/harness.ts'
import type { Harness } from './testing/harness.ts'
import { settle } from './testing/manual-clock.ts'

describe('EventRecorder', () => {
  let cluster: FaultyCluster
  let namespace: string
  let harness: Harness
  let subject: EventSubject

  beforeAll(async () => {
    cluster = await startFaultyCluster(30_000)
  })
  beforeEach(async () => {
    namespace = await cluster.namespace()
    harness = createHarness()
    cluster.proxy.requests.length = 0
    subject = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'thing', namespace, uid: 'uid-1' } }
  })
  afterEach(() => {
    cluster.proxy.clear()
  })
  afterAll(async () => {
    await cluster.stop()
  })

  const aRecorder = (more: Partial<EventRecorderOptions> = {}): EventRecorder => {
    const { clock, log, metrics } = harness
    const who = { controller: 'tributary.dev/operator', instance: 'operator-0' }
    return createEventRecorder({ client: cluster.client, ...who, clock, log, metrics, ...more })
  }
  /** A client with a short timeout, for requests that hang. */
  const shortTimeoutClient = (): KubeClient => cluster.client.withTimeout(2_000)
  const listEvents = (): Promise<Event[]> => cluster.direct.listAll(events, { namespace })
  const started = {
    type: 'Normal',
    reason: 'RoundStarted',
    note: 'round 3 of 20 with 10 participants',
  } as const

  it('writes an Event with the expected fields', async () => {
    const recorder = aRecorder()
    recorder.record(subject, started)
    await recorder.flush()
    const [event] = await listEvents()
    expect(event).toMatchObject({
      type: 'Normal',
      reason: 'RoundStarted',
      action: 'RoundStarted',
      note: started.note,
      reportingController: 'tributary.dev/operator',
      reportingInstance: 'operator-0',
      regarding: { apiVersion: 'v1', kind: 'ConfigMap', name: 'thing', namespace, uid: 'uid-1' },
    })
    expect(event?.series).toBeUndefined()
  })

  it('adds repeated Events to the same series, even across a restart', async () => {
    const recorder = aRecorder()
    for (let times = 0; times < 5; times += 1) recorder.record(subject, started)
    await recorder.flush()
    const afterRestart = aRecorder()
    afterRestart.record(subject, started)
    await afterRestart.flush()
    const all = await listEvents()
    expect(all.map(({ series }) => series?.count)).toEqual([6])
  })

  it('shows the Event and its count in kubectl describe', async () => {
    const data = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'thing', namespace } }
    const thing = await cluster.direct.create(configMaps, data)
    const recorder = aRecorder()
    for (let times = 0; times < 3; times += 1) recorder.record(thing, started)
    await recorder.flush()
    const kubeconfig = `--kubeconfig=${cluster.server.kubeconfig}`
    const text = await run(toolPath('kubectl'), [
      kubeconfig,
      'describe',
      'configmap',
      'thing',
      '-n',
      namespace,
    ])
    expect(text).toMatch(/Normal +RoundStarted +.*\(x3 over .*\) +tributary.dev\/operator.* round 3 of 20/)
  })

  it('writes a repeated Event at most once per interval', async () => {
    const recorder = aRecorder({ seriesIntervalMs: 5_000 })
    recorder.record(subject, started)
    await until('the first event', async () => (await listEvents()).length === 1)
    for (let times = 0; times < 20; times += 1) {
      recorder.record(subject, started)
      if (times % 5 === 0) await settle()
    }
    await until('the series', async () => (await listEvents())[0]?.series?.count === 21)
    // The write is visible on the server before the proxy has seen its response.
    await recorder.flush()
    expect(cluster.proxy.writes().map(({ method }) => method)).toEqual(['POST', 'PATCH'])
  })

  it.each([
    { name: 'a different note', draft: { ...started, note: 'round 4' }, uid: 'uid-1' },
    { name: 'a different reason', draft: { ...started, reason: 'RoundEnded' }, uid: 'uid-1' },
    { name: 'a different object with the same name', draft: started, uid: 'uid-2' },
  ])('writes a separate Event for $name', async ({ draft, uid }) => {
    const recorder = aRecorder()
    recorder.record(subject, started)
    recorder.record({ ...subject, metadata: { ...subject.metadata, uid } }, draft)
    await recorder.flush()
    expect(await listEvents()).toHaveLength(2)
  })

  it('truncates a long note at a character boundary', async () => {
    const recorder = aRecorder()
    recorder.record(subject, { ...started, note: 'ü'.repeat(2000) })
    await recorder.flush()
    const [event] = await listEvents()
    expect(event?.note).toBe(`${'ü'.repeat(510)}…`)
  })

  it('writes Events of cluster-scoped objects to the default namespace', async () => {
    const recorder = aRecorder()
    recorder.record({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'edge-1', uid: namespace } }, started)
    await recorder.flush()
    const all = await cluster.direct.listAll(events, { namespace: 'default' })
    expect(all.some(({ regarding }) => regarding?.uid === namespace)).toBe(true)
  })

  it('drops an Event that cannot be written, records the drop in a metric, and does not throw', async () => {
    cluster.proxy.add({ match: { path: /events/ }, fault: { kind: 'status', status: 500 } })
    const recorder = aRecorder()
    recorder.record(subject, started)
    await recorder.flush()
    expect(harness.lines.map(({ message }) => message)).toEqual(['failed to record event'])
    expect(await harness.registry.metrics()).toContain('tributary_events_dropped_total 1')
  })

  it('limits the number of pending Events while the API server is unreachable', async () => {
    cluster.proxy.add({ match: { path: /events/ }, fault: { kind: 'hang' } })
    const recorder = aRecorder({ maxPending: 3, client: shortTimeoutClient() })
    for (let index = 0; index < 10; index += 1) recorder.record(subject, { ...started, note: String(index) })
    await settle()
    expect(harness.lines.length).toBeGreaterThanOrEqual(6)
    cluster.proxy.clear()
    await recorder.flush()
    expect((await listEvents()).length).toBeLessThanOrEqual(3)
  })

  it.each([
    { name: 'a connection reset', fault: { kind: 'reset' } },
    { name: 'a timeout', fault: { kind: 'hang' } },
    { name: 'a lost response', fault: { kind: 'dropResponse' } },
    { name: 'a 429', fault: { kind: 'status', status: 429 } },
  ] as const)('writes an Event exactly once after $name', async ({ fault }) => {
    const rule = cluster.proxy.add({ match: { method: 'POST', path: /events/ }, fault, times: 1 })
    const client = fault.kind === 'hang' ? shortTimeoutClient() : cluster.client
    const recorder = aRecorder({ seriesIntervalMs: 50, client })
    recorder.record(subject, started)
    const attempts = (): number => cluster.proxy.requests.filter(({ method }) => method === 'POST').length
    await until('the second attempt', () => attempts() >= 2)
    expect(rule.hits).toBe(1)
    await recorder.flush()
    const all = await listEvents()
    expect(all.map(({ series }) => series)).toEqual([undefined])
    expect(harness.lines).toEqual([])
  })

  it('increments the series despite a conflict', async () => {
    cluster.proxy.add({ match: { method: 'PATCH' }, fault: { kind: 'status', status: 409 }, times: 1 })
    const recorder = aRecorder()
    recorder.record(subject, started)
    await recorder.flush()
    recorder.record(subject, started)
    await recorder.flush()
    expect((await listEvents())[0]?.series?.count).toBe(2)
  })
})
