import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { createFolder } from '#data-readers/folders/testing/folder.ts'
import { containerRound, minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import type { CampaignFolder } from './campaign-folder.ts'
import { buildFleet, findMissingEvaluators, setEvaluatorsApart } from './evaluators.ts'
import { linkTestData } from './test-set.ts'

const HOST = 'kubernetes.io/hostname'
const OWN = { matchLabels: { role: 'evaluator' } }
const NORTH = { matchLabels: { site: 'north' } }
const datasets = [{ name: 'digits', hostPath: '/srv/rows.csv' }]
const evaluators = { profiles: ['center'] }

function describeFolder(center: object, gateway: object = {}, round = minimalRound({ evaluators })) {
  const toProfile = (name: string, nodeSelector: object) => minimalProfile({ nodeSelector, datasets }, name)
  return {
    profiles: [toProfile('gateway', gateway), toProfile('center', center)],
    models: [minimalModel({ serving: { nodeSelector: {} } })],
    rounds: [round],
  } as unknown as CampaignFolder
}

const toNode = (name: string, labels: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels },
})

/** Returns the devices that the participants' profile, the evaluators' profile and the model select. */
function select(found: CampaignFolder, manifests: ReturnType<typeof toNode>[] = [], devices = ['a', 'b']) {
  const fleet = buildFleet(createFolder({ 'test.csv': 'x\n1\n' }), found, { manifests, devices })
  return [
    ...fleet.profiles.map(({ spec }) => spec.nodeSelector),
    fleet.models[0]?.spec.serving?.nodeSelector,
  ].map((selector) =>
    fleet.nodes
      .flatMap(({ metadata }) => (matchesSelector(selector, metadata.labels ?? {}) ? metadata.name : []))
      .join(),
  )
}

it.each([
  ['a label of its own', OWN, {}],
  ["another value of the participants' label", { matchLabels: { site: 'center' } }, NORTH],
  ["the participants' label and one more", { matchLabels: { site: 'north', rig: 'yes' } }, NORTH],
  ['the absence of a label', { matchExpressions: [{ key: 'site', operator: 'DoesNotExist' }] }, NORTH],
  ['a hostname of the cluster', { matchLabels: { [HOST]: 'rig' } }, {}],
  ['a list of hostnames', { matchExpressions: [{ key: HOST, operator: 'In', values: ['rig'] }] }, {}],
])('gives the test set to a profile that selects by %s, and to nothing else', (_, center, gateway) => {
  expect(select(describeFolder(center, gateway))).toEqual(['a,b', 'test', 'a,b'])
})

it('adds no device if a hostname or a Node manifest selects an evaluator in data/', () => {
  const byName = { matchLabels: { [HOST]: 'b', site: 'center' } }
  expect(select(describeFolder(byName, NORTH))).toEqual(['a', 'b', 'a,b'])
  const manifests = [toNode('b', OWN.matchLabels)]
  expect(select(describeFolder(OWN, NORTH), manifests)).toEqual(['a', 'b', 'b,a'])
  const apart = setEvaluatorsApart(describeFolder(OWN, NORTH), manifests, ['a', 'b'])
  expect(apart.map(({ metadata }) => metadata.name)).toEqual(['b'])
})

it.each([{}, NORTH])(
  'refuses the selector %j, which cannot be told from that of the participants',
  (center) => {
    expect(() => select(describeFolder(center, NORTH))).toThrow(
      /"center": spec.nodeSelector: it also selects device a,/,
    )
  },
)

it('refuses another device named test', () => {
  expect(() => select(describeFolder(OWN), [], ['a', 'test'])).toThrow(/rename that device$/)
})

it('warns if there is no test set', () => {
  const folder = createFolder({ 'notes.txt': '' })
  const fleet = buildFleet(folder, describeFolder(OWN), { manifests: [], devices: ['a'] })
  expect(fleet.nodes).toHaveLength(1)
  expect(findMissingEvaluators(folder, fleet)).toMatchObject([
    { field: 'spec.evaluators.profiles', message: expect.stringContaining('there is no test set') as string },
  ])
})

it("accepts test.csv for a container trainer's named file", () => {
  expect(select(describeFolder(OWN, {}, containerRound({ evaluators })))[1]).toBe('test')
})

it.each([
  ['test.csv', { hostPath: '/srv/rows.csv' }, true, 'srv/rows.csv'],
  ['test.csv', { hostPath: '/srv', files: '**/part-*.csv' }, true, 'srv/part-0.csv'],
  ['test/rows.csv', { hostPath: '/srv/rows.csv' }, true, 'srv/rows.csv'],
  ['test/one.csv', { hostPath: '/srv', files: '*.csv' }, true, 'srv/one.csv'],
  ['test.csv', { hostPath: '/srv/rows.own' }, false, 'srv/rows.own'],
  ['test/deep/own.bin', { hostPath: '/srv', files: '*.pt' }, false, 'srv/deep/own.bin'],
])('puts %s where a pod reads %j', (file, dataset, usesReaders, place) => {
  const disk = createFolder({})
  linkTestData(disk, createFolder({ [file]: 'held' }), dataset, usesReaders)
  expect(readFileSync(join(disk, place), 'utf8')).toBe('held')
})

it('puts the table of delayed labels beside the test set', () => {
  const folder = createFolder({ 'test.csv': 'held', 'repairs.csv': 'late' })
  const disk = createFolder({})
  const labelsFrom = { table: { hostPath: '/var/repairs.csv' } }
  linkTestData(disk, folder, { hostPath: '/srv/rows.csv', labelsFrom }, true)
  expect(readFileSync(join(disk, 'var/repairs.csv'), 'utf8')).toBe('late')
})
