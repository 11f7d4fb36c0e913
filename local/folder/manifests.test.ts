import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { type Manifest, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { readAndValidate, type ValidatedFile } from './manifests.ts'

async function check(manifest: Manifest): Promise<ValidatedFile> {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-manifests-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  const file = join(folder, 'manifest.json')
  await writeFile(file, JSON.stringify(manifest))
  return await readAndValidate(file)
}

it.each([
  [{ metric: 'loss', atLeast: 0.1 }, [/until\.atLeast: lower loss is better.* 0\.1 or worse; use atMost$/]],
  [{ metric: 'accuracy', atMost: 0 }, [/until\.atMost: higher accuracy is better.*; use atLeast$/]],
  [{ metric: 'loss', atMost: 0.1 }, []],
  [{ metric: 'accuracy', atLeast: 0.9 }, []],
  [{ metric: 'loss', patience: 2 }, []],
])('accepts until %j, and warns only if it points the wrong way', async (until, expected) => {
  const { errors, warnings } = await check(minimalRound({ until }))
  expect(errors).toEqual([])
  expect(warnings).toEqual(expected.map((pattern) => expect.stringMatching(pattern) as string))
})

it('suggests an array if there are too many label columns', async () => {
  const labelColumns = Array.from({ length: 1025 }, (_, index) => `mask${index}`)
  const datasets = [{ name: 'masks', hostPath: '/srv/masks.csv', labelColumns }]
  const { errors } = await check(minimalProfile({ datasets }))
  expect(errors[0]).toMatch(/labelColumns: Too many: 1025.*an array, whose name stands for all its elements$/)
})
