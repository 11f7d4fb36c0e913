import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { checkModelPlan } from '#federation/coordinator/plan/plans.ts'
import { Model } from './model.ts'
import { fleetOf } from './testing/fakes.ts'
import { modelPlan } from './testing/story.ts'

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-fleet-'))
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

const blob = { digest: `sha256:${'0'.repeat(64)}`, size: 1 }
const loaded = { version: 1, digest: '', failureReason: '', failureMessage: '', failedVersion: 0 }
const report = { namespace: 'city', name: 'traffic', ...loaded }

async function modelFor(...servingNodes: string[]): Promise<Model> {
  const model = await Model.create(join(directory, 'model'), checkModelPlan(modelPlan({ servingNodes })))
  const facts = { parentDigest: '', createdMs: 0, metrics: {}, participants: 1, samples: 1 }
  await model.addVersion({ version: 1, ...blob, ...facts, campaign: '', round: 0, manifest: blob })
  return model
}

const wanted = (fleet: ReturnType<typeof fleetOf>, node: string): string[] =>
  fleet.desired(node).map(({ name, version }) => `${name} ${version}`)

describe('Fleet', () => {
  it('returns the nodes affected by a plan and the desired models of each node', async () => {
    const fleet = fleetOf()
    const model = await modelFor()
    expect(fleet.plan(model, [], ['a', 'b'])).toEqual(['a', 'b'])
    expect(fleet.plan(model, ['a', 'b'], ['b', 'c'])).toEqual(['c', 'a'])
    expect(['a', 'b', 'c', 'd'].map((node) => wanted(fleet, node))).toEqual([
      [],
      ['traffic 1'],
      ['traffic 1'],
      [],
    ])
  })

  it('has nodes prefetch the next version from their edge controller and keep it afterwards', async () => {
    let mirrored = ['a']
    const controller = { tier: 'zone', epoch: 1, address: '', certificate: '' }
    const fleet = fleetOf({ mirrorOf: (_model, node) => (mirrored.includes(node) ? controller : undefined) })
    const model = await modelFor('a', 'b')
    const version = model.latest!
    const upcoming = { ...version, version: 2, digest: `sha256:${'2'.repeat(64)}` }
    model.wishFor = () => ({ version, manifest: blob, upcoming })
    fleet.plan(model, [], ['a', 'b'])
    for (const node of ['a', 'b']) fleet.report(node, [{ ...report, digest: blob.digest }])
    const early = () => ['a', 'b'].map((node) => fleet.desired(node)[0]?.upcoming?.blobs)
    const expected = [[blob, { digest: upcoming.digest, size: 1 }], undefined]
    expect(early()).toEqual(expected)
    mirrored = []
    expect(early()).toEqual(expected)
    await fleet.stop()
  })

  it('notifies once per agent change, and only for models that the node should serve', async () => {
    let news = 0
    const fleet = fleetOf({ onAgentNews: () => (news += 1) })
    const model = await modelFor('a')
    fleet.plan(model, [], ['a'])
    for (const node of ['a', 'b']) {
      fleet.setConnected(node, true)
      fleet.setConnected(node, true)
      fleet.report(node, [report])
      fleet.report(node, [report, { ...report, name: 'other' }])
    }
    expect(news).toBe(2)
    fleet.report('a', [{ ...report, failureReason: 'LoadFailed' }])
    expect(news).toBe(3)
    expect(model.agents.all()).toMatchObject([{ node: 'a', connected: true, failureReason: 'LoadFailed' }])
    await fleet.stop()
  })

  it('drops the report of a node that no longer serves the model', async () => {
    const fleet = fleetOf()
    const model = await modelFor('a')
    fleet.plan(model, [], ['a'])
    fleet.report('a', [report])
    fleet.plan(model, ['a'], [])
    expect(model.agents.all()).toEqual([])
    await fleet.stop()
  })
})

describe('persisted agent states', () => {
  it('are written to one file on shutdown and loaded on startup', async () => {
    const fleet = fleetOf()
    const model = await modelFor('a', 'b')
    fleet.plan(model, [], ['a', 'b'])
    fleet.report('a', [report])
    fleet.report('b', [{ ...report, version: 2 }])
    await fleet.stop()
    expect(await readdir(model.directory)).toEqual(['agents.json', 'plan.json', 'versions'])
    const again = await Model.load(model.directory, 7)
    expect(again?.agents.all()).toMatchObject([
      { node: 'a', version: 1, connected: false, silentSinceUnixMs: 7 },
      { node: 'b', version: 2, connected: false, silentSinceUnixMs: 7 },
    ])
  })

  it('are migrated from the per-agent files of release 9a42cf6, which are then removed', async () => {
    const { directory: folder } = await modelFor('a', 'b')
    await mkdir(join(folder, 'agents'))
    const old = (node: string, version: number, lastReportMs: number): string =>
      `${JSON.stringify({ node, ...loaded, version, lastReportMs })}\n`
    await writeFile(join(folder, 'agents', 'a.json'), old('a', 3, 30))
    await writeFile(join(folder, 'agents', 'b.json'), old('b', 3, 10))
    // Both layouts exist, as after a downgrade to that release and another upgrade.
    await writeFile(join(folder, 'agents.json'), `[${old('a', 2, 20)},${old('b', 2, 20)}]`)
    const model = await Model.load(folder, 0)
    const versions = (of: Model | undefined): unknown =>
      of?.agents.all().map(({ node, version }) => [node, version])
    expect(new Map(versions(model) as [string, number][])).toEqual(
      new Map([
        ['a', 3],
        ['b', 2],
      ]),
    )
    const fleet = fleetOf()
    if (model) fleet.plan(model, [], model.plan.servingNodes)
    await fleet.stop()
    expect(await readdir(folder)).toEqual(['agents.json', 'plan.json', 'versions'])
    expect(versions(await Model.load(folder, 0))).toEqual(versions(model))
  })

  it('are truncated to the file size that the hub can read', async () => {
    const nodes = Array.from({ length: 20 }, (_, index) => `edge-${index}`)
    const model = await modelFor(...nodes)
    const fleet = fleetOf()
    fleet.plan(model, [], nodes)
    for (const node of nodes) fleet.report(node, [{ ...report, failureMessage: 'é'.repeat(500_000) }])
    await fleet.stop()
    expect((await Model.load(model.directory, 0))?.agents.all()).toHaveLength(15)
  })
})
