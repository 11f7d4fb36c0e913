import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { validateCompletionPlan } from '#federation/coordinator/plan/completion.ts'
import { Completions } from './completions.ts'

const specDigest = `sha256:${'a'.repeat(64)}`
const plan = (name: string) => ({ uid: `uid-${name}`, namespace: 'city', name, specDigest, completion: name })

let root: string
let dropped: string[]
let time = 0
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'tributary-completions-'))
  dropped = []
})
afterEach(async () => rm(root, { recursive: true }))

async function open(): Promise<Completions> {
  const onDropped = ({ name }: { name: string }): void => void dropped.push(name)
  const completions = new Completions(root, { now: () => ++time, onDropped, maxRecords: 2 })
  await completions.load()
  return completions
}

it.each([
  { asked: {}, found: 'a' },
  { asked: { namespace: 'village' }, found: '' },
  { asked: { name: 'b' }, found: '' },
  { asked: { specDigest: `sha256:${'b'.repeat(64)}` }, found: '' },
])('looks up a record after a restart (result: "$found", lookup: $asked)', async ({ asked, found }) => {
  await (await open()).save(plan('a'))
  expect((await open()).find({ ...plan('a'), ...asked })).toBe(found)
})

it('deletes a record only for the UID that last wrote it', async () => {
  const completions = await open()
  await completions.save(plan('a'))
  await completions.save({ ...plan('a'), uid: 'restored' })
  await completions.forget('uid-a')
  expect(completions.find(plan('a'))).toBe('a')
  await completions.forget('restored')
  expect([completions.find(plan('a')), (await open()).find(plan('a'))]).toEqual(['', ''])
})

it('evicts the least recently written record and reports the eviction, even after a restart', async () => {
  for (const name of ['a', 'b', 'a', 'c']) await (await open()).save(plan(name))
  const completions = await open()
  expect(['a', 'b', 'c'].map((name) => completions.find(plan(name)))).toEqual(['a', '', 'c'])
  expect(dropped).toEqual(['b'])
})

it('rejects a record written by a newer release', async () => {
  await (await open()).save(plan('a'))
  const [file = ''] = await readdir(join(root, 'completions'))
  const path = join(root, 'completions', file)
  await writeFile(path, (await readFile(path, 'utf8')).replace('{', '{"formatVersion":2,'))
  await expect(open()).rejects.toThrow('format version 2')
})

it.each([
  { field: 'specDigest', value: undefined },
  { field: 'completion', value: 'x'.repeat(32 * 1024 + 1) },
])('rejects a plan with an invalid $field', ({ field, value }) => {
  expect(() => validateCompletionPlan(CampaignPlan.fromPartial({ ...plan('a'), [field]: value }))).toThrow(
    field,
  )
})
