import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RELEASE } from '#federation/releases.ts'
import { validateModelPlan } from '#federation/coordinator/plan/plan.ts'
import { Model } from '../models/stored-model.ts'
import { createFleet } from '../testing/fakes.ts'
import { modelPlan } from '../testing/scenario.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-fleet-'))
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

const blob = { digest: `sha256:${'0'.repeat(64)}`, size: 1 }
const loaded = { version: 1, digest: '', failureReason: '', failureMessage: '', failedVersion: 0 }
const report = { namespace: 'city', name: 'traffic', ...loaded }

async function createModel(...servingNodes: string[]): Promise<Model> {
  const model = await Model.create(join(directory, 'model'), validateModelPlan(modelPlan({ servingNodes })))
  const metadata = { parentDigest: '', createdMs: 0, metrics: {}, participants: 1, samples: 1 }
  await model.addVersion({ version: 1, ...blob, ...metadata, campaign: '', round: 0, manifest: blob })
  return model
}

const listDesired = (fleet: ReturnType<typeof createFleet>, node: string): string[] =>
  fleet.getDesired(node).map(({ name, version }) => `${name} ${version}`)

describe('Fleet', () => {
  it('returns the nodes that a plan affects, and lists the desired models of each node', async () => {
    const fleet = createFleet()
    const model = await createModel()
    expect(fleet.setServingNodes(model, [], ['a', 'b'])).toEqual(['a', 'b'])
    expect(fleet.setServingNodes(model, ['a', 'b'], ['b', 'c'])).toEqual(['c', 'a'])
    expect(['a', 'b', 'c', 'd'].map((node) => listDesired(fleet, node))).toEqual([
      [],
      ['traffic 1'],
      ['traffic 1'],
      [],
    ])
  })

  it('knows at once which nodes of a new model are connected', async () => {
    const fleet = createFleet()
    const model = await createModel()
    for (const node of ['a', 'b']) fleet.setConnected(node, true)
    fleet.setConnected('b', false)
    fleet.setServingNodes(model, [], ['a', 'b', 'c'])
    expect(model.agents.listUnreported().map(({ node }) => node)).toEqual(['a'])
  })

  it('tells nodes to prefetch the next version from their edge controller and to keep that version afterwards', async () => {
    let mirrored = ['a']
    const controller = { tier: 'zone', epoch: 1, address: '', certificate: '' }
    const fleet = createFleet({
      findMirror: (_model, node) => (mirrored.includes(node) ? controller : undefined),
    })
    const model = await createModel('a', 'b')
    const version = model.latest!
    const upcoming = { ...version, version: 2, digest: `sha256:${'2'.repeat(64)}` }
    model.getTarget = () => ({ version, manifest: blob, upcoming })
    fleet.setServingNodes(model, [], ['a', 'b'])
    for (const node of ['a', 'b'])
      fleet.report(node, { release: RELEASE, served: [{ ...report, digest: blob.digest }] })
    const prefetched = () => ['a', 'b'].map((node) => fleet.getDesired(node)[0]?.upcoming?.blobs)
    const expected = [[blob, { digest: upcoming.digest, size: 1 }], undefined]
    expect(prefetched()).toEqual(expected)
    mirrored = []
    expect(prefetched()).toEqual(expected)
    await fleet.stop()
  })

  it("passes the plan's threads to the agents, and reports a change of the threads that they use", async () => {
    let changes = 0
    const fleet = createFleet({ onAgentChange: () => (changes += 1) })
    const model = await createModel('a')
    await model.savePlan(validateModelPlan(modelPlan({ servingNodes: ['a'], threads: 4 })))
    fleet.setServingNodes(model, [], ['a'])
    expect(fleet.getDesired('a')[0]?.threads).toBe(4)
    const details = { counts: [], heldSinceUnixMs: 0, preparedVersion: 0, floorUnixMs: 0 }
    const states = [undefined, 2, 2, undefined].map((threads) => {
      fleet.report('a', { release: RELEASE, served: [{ ...report, details: { ...details, threads } }] })
      return model.agents.all()[0]?.threads
    })
    expect([states, changes]).toEqual([[undefined, 2, 2, undefined], 3])
    await fleet.stop()
  })

  it('notifies once per agent change, and ignores models that the node should not serve', async () => {
    let changes = 0
    const fleet = createFleet({ onAgentChange: () => (changes += 1) })
    const model = await createModel('a')
    fleet.setServingNodes(model, [], ['a'])
    for (const node of ['a', 'b']) {
      fleet.setConnected(node, true)
      fleet.setConnected(node, true)
      fleet.report(node, { release: RELEASE, served: [report] })
      fleet.report(node, { release: RELEASE, served: [report, { ...report, name: 'other' }] })
    }
    expect(changes).toBe(2)
    fleet.report('a', { release: RELEASE, served: [{ ...report, failureReason: 'LoadFailed' }] })
    expect(changes).toBe(3)
    expect(model.agents.all()).toMatchObject([{ node: 'a', connected: true, failureReason: 'LoadFailed' }])
    await fleet.stop()
  })

  it('drops the report of a node that no longer serves the model', async () => {
    const fleet = createFleet()
    const model = await createModel('a')
    fleet.setServingNodes(model, [], ['a'])
    fleet.report('a', { release: RELEASE, served: [report] })
    fleet.setServingNodes(model, ['a'], [])
    expect(model.agents.all()).toEqual([])
    await fleet.stop()
  })
})

describe('persisted agent states', () => {
  it('are written to one file on shutdown and loaded on startup', async () => {
    const fleet = createFleet()
    const model = await createModel('a', 'b')
    fleet.setServingNodes(model, [], ['a', 'b'])
    fleet.report('a', { release: RELEASE, served: [report] })
    fleet.report('b', { release: RELEASE, served: [{ ...report, version: 2 }] })
    await fleet.stop()
    expect(await readdir(model.directory)).toEqual(['agents.json', 'plan.json', 'versions'])
    const again = await Model.load(model.directory, 7)
    expect(again?.agents.all()).toMatchObject([
      { node: 'a', version: 1, connected: false, silentSinceUnixMs: 7 },
      { node: 'b', version: 2, connected: false, silentSinceUnixMs: 7 },
    ])
  })

  it('are migrated from the per-agent files of release 9a42cf6, and the old files are removed', async () => {
    const { directory: dir } = await createModel('a', 'b')
    await mkdir(join(dir, 'agents'))
    const old = (node: string, version: number, lastReportMs: number): string =>
      `${JSON.stringify({ node, ...loaded, version, lastReportMs })}\n`
    await writeFile(join(dir, 'agents', 'a.json'), old('a', 3, 30))
    await writeFile(join(dir, 'agents', 'b.json'), old('b', 3, 10))
    // Both layouts exist. This happens when the hub is downgraded to release 9a42cf6 and then upgraded again.
    await writeFile(join(dir, 'agents.json'), `[${old('a', 2, 20)},${old('b', 2, 20)}]`)
    const model = await Model.load(dir, 0)
    const versions = (of: Model | undefined): unknown =>
      of?.agents.all().map(({ node, version }) => [node, version])
    expect(new Map(versions(model) as [string, number][])).toEqual(
      new Map([
        ['a', 3],
        ['b', 2],
      ]),
    )
    const fleet = createFleet()
    if (model) fleet.setServingNodes(model, [], model.plan.servingNodes)
    await fleet.stop()
    expect(await readdir(dir)).toEqual(['agents.json', 'plan.json', 'versions'])
    expect(versions(await Model.load(dir, 0))).toEqual(versions(model))
  })

  it('are truncated to the file size that the hub can read', async () => {
    const nodes = Array.from({ length: 20 }, (_, index) => `edge-${index}`)
    const model = await createModel(...nodes)
    const fleet = createFleet()
    fleet.setServingNodes(model, [], nodes)
    for (const node of nodes)
      fleet.report(node, { release: RELEASE, served: [{ ...report, failureMessage: 'é'.repeat(500_000) }] })
    await fleet.stop()
    expect((await Model.load(model.directory, 0))?.agents.all()).toHaveLength(15)
  })
})
