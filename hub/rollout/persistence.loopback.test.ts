import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { ServerClient } from '#edge-agent/fetcher/server-client.ts'
import { validateModelPlan } from '#federation/coordinator/plan/plan.ts'
import { modelPlan } from '../testing/scenario.ts'
import { Model } from '../models/stored-model.ts'
import { Rollout } from './rollout.ts'

const STEPS = { steps: [{ nodes: 1, minReadySeconds: 600 }] }
const WITHOUT_STEPS = validateModelPlan(modelPlan())
const WITH_STEPS = validateModelPlan(
  modelPlan({ rollout: { rollout: JSON.stringify(STEPS), steps: [], heldNodes: [] } }),
)

let directory: string
let model: Model
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-rollout-'))
  model = await Model.create(directory, WITHOUT_STEPS)
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

/** Publishes a version. Node a serves it; node b is offline with the previous version. */
async function publish(version: number): Promise<void> {
  const fakeDigest = (number: number): string => `sha256:${String(number).padStart(64, '0')}`
  const metadata = { parentDigest: '', createdMs: 0, campaign: '', round: 0, metrics: {}, participants: 1 }
  const blob = { digest: fakeDigest(version), size: 1 }
  await model.addVersion({ version, ...blob, ...metadata, samples: 1, manifest: blob })
  const loaded = { failureReason: '', failureMessage: '', failedVersion: 0, lastReportMs: 0 }
  const nodes = { a: version, b: version - 1 }
  for (const [node, has] of Object.entries(nodes))
    if (has > 0) model.agents.report({ node, version: has, digest: fakeDigest(has), ...loaded })
  model.agents.setConnected('a', true, 0)
}

interface RunningHub {
  readonly rollout: Rollout
  /** Triggers a reconcile and waits for it. */
  readonly reconcile: () => Promise<void>
}

async function startHub(): Promise<RunningHub> {
  let reconciled = Promise.withResolvers<undefined>()
  const rollout = await Rollout.load(model, {
    clock: { now: () => 0, after: () => () => undefined },
    logger: pino({ level: 'silent' }),
    renew: async () => Promise.resolve(),
    onChange: () => reconciled.resolve(undefined),
  })
  const reconcile = async (): Promise<void> => {
    reconciled = Promise.withResolvers()
    rollout.queueReconcile()
    await reconciled.promise
  }
  return { rollout, reconcile }
}

describe('adding spec.rollout to an existing model', () => {
  const versions = ({ rollout }: RunningHub) =>
    ['a', 'b'].map((node) => rollout.getTarget(node)?.version.version)

  it('makes the newest version stable', async () => {
    const hub = await startHub()
    await publish(1)
    expect(versions(hub)).toEqual([1, 1])
    for (const version of [2, 3]) await publish(version)
    expect(versions(hub)).toEqual([3, 3])
    model.plan = WITH_STEPS
    await hub.reconcile()
    expect(hub.rollout.state).toMatchObject({ stable: 3, candidate: 0 })
    expect(versions(hub)).toEqual([3, 3])
    await hub.rollout.stop()
  })

  it('discards the progress of a rollout that was removed earlier', async () => {
    const plans = [WITH_STEPS, WITHOUT_STEPS, WITH_STEPS]
    for (const [index, plan] of plans.entries()) {
      model.plan = plan
      await publish(index + 1)
      const hub = await startHub()
      await hub.reconcile()
      expect(versions(hub)).toEqual([index + 1, index + 1])
      await hub.rollout.stop()
    }
  })
})

it('does not reject a version when the serving pod is briefly down before loading it', async () => {
  model.plan = WITH_STEPS
  await publish(1)
  const hub = await startHub()
  await hub.reconcile()
  const { record } = model.agents.of('a')
  await publish(2)
  model.agents.report(record!)
  await hub.reconcile()
  // Get the report that the real fetcher sends while nothing listens on agent.sock.
  const log = pino({ level: 'silent' })
  const link = new ServerClient({ stateFolder: directory, download: () => Promise.resolve(''), log })
  const wanted = { namespace: 'city', name: 'traffic', version: 2, manifest: model.latest!.manifest }
  await link.install(() => [wanted], AbortSignal.timeout(100)).catch(() => undefined)
  const [report] = await link.report()
  model.agents.report({ ...report!, node: 'a', lastReportMs: 0 })
  await hub.reconcile()
  await hub.rollout.stop()
  expect(hub.rollout.state).toMatchObject({ candidate: 2, refused: [] })
  expect(hub.rollout.state?.message).toContain('waiting for a (AgentSilent)')
})

it('does not blame the version for a canary that has not reconnected since a hub restart', async () => {
  await model.savePlan(WITH_STEPS)
  await publish(1)
  const first = await startHub()
  await first.reconcile()
  await publish(2)
  await first.reconcile()
  await first.rollout.stop()
  await model.agents.save()

  model = (await Model.load(directory, 0))!
  const hub = await startHub()
  await hub.reconcile()
  expect(hub.rollout.state?.message).toContain(
    'is blocked because a did not reconnect after the hub restarted',
  )
  for (const isConnected of [true, false]) model.agents.setConnected('a', isConnected, 0)
  await hub.reconcile()
  expect(hub.rollout.state?.message).toContain(
    'is blocked because a disconnected soon after receiving version 2',
  )
  await hub.rollout.stop()
})
