import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { type Manifest, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { readAndValidate, type ValidatedFile } from './manifests.ts'

async function check(manifest: Manifest | string): Promise<ValidatedFile> {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-manifests-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  const file = join(folder, 'manifest.json')
  await writeFile(file, typeof manifest === 'string' ? manifest : JSON.stringify(manifest))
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

const PROFILE = `apiVersion: v1
kind: Node
---
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata: { name: a }
spec:
  nodeSelector:
    matchLabels:
      example.com/site: north
  datasets:
    - name: a
      hostPath: /srv/a.csv
    - name: b
      hostPath: /srv/b.csv
      reread: EachRound
`

it.each([
  ['reread', 'reraed', 16, 'unknown field "spec.datasets[1].reraed"; did you mean reread?'],
  ['EachRound', 'eachround', 16, '; did you mean EachRound?'],
  ['DeviceProfile', 'DeviceProfil', 5, '; did you mean DeviceProfile?'],
  ['v1alpha1', 'v1alpha', 4, '; did you mean tributary.dev/v1alpha1?'],
  ['north', '7', 10, 'must be of type string'],
  ['name: b\n      hostPath', 'hostPath', 14, 'spec.datasets[1].name: Required value'],
  ['      hostPath: /srv/b.csv\n', '', 14, 'hostPath'],
  ['reread', 'name', 16, 'duplicate key'],
  ['kind: DeviceProfile\n', '', 4, 'an object has no kind'],
  ['  datasets', '\tdatasets', 11, 'invalid YAML'],
])('reports the line if %j becomes %j', async (from, to, line, text) => {
  const { errors } = await check(PROFILE.replace(from, to))
  expect(errors[0]).toContain(`manifest.json:${line}: `)
  expect(errors[0]).toContain(text)
})

it('reports the line within a List', async () => {
  const { errors } = await check(`kind: List\nitems:\n- { apiVersion: v1, kind: Node }\n- kind: Node\n`)
  expect(errors).toEqual([expect.stringContaining('manifest.json:4: an object has no apiVersion')])
})
