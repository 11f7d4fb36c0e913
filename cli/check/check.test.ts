import { execFile } from 'node:child_process'
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { minimalModel, minimalRound, profileWithSensor } from '#crds/testing/manifests.ts'

it('prints a warning in text and JSON output and exits with 0 when a profile is valid but unusable', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-check-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  const file = join(folder, 'profile.json')
  await writeFile(file, JSON.stringify(profileWithSensor()).replace(':8883', ':99999'))
  const check = async (...flags: string[]) =>
    await promisify(execFile)(process.execPath, [
      join(import.meta.dirname, '../main.ts'),
      'check',
      ...flags,
      file,
    ])
  const [text, json] = await Promise.all([check(), check('--json')])
  const [warning, ...rest] = text.stdout.split('\n')
  expect(warning).toMatch(/: DeviceProfile "[^"]+": warning: spec\.sensors\[0\]\.mqtt\.address: port 99999 /)
  expect(rest).toEqual(['1 valid, 0 skipped (other API groups)', ''])
  expect(JSON.parse(json.stdout)).toEqual({ valid: 1, skipped: 0, errors: [], warnings: [warning] })
})

it("warns if a campaign's local model needs more memory than its pods have", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-check-'))
  onTestFinished(async () => await rm(folder, { recursive: true }))
  await copyFile(join(import.meta.dirname, '../../examples/digits/model.onnx'), join(folder, 'model.onnx'))
  const withLimit = (memory: string) => ({ template: { resources: { limits: { memory } } } })
  const objects = [
    ...[minimalModel(), minimalRound(withLimit('128Mi'), 'tight'), minimalRound({}, 'roomy')],
    minimalModel({ source: { storageUri: 'configmap://other/absent.onnx' } }, 'absent'),
    minimalRound({ ...withLimit('128Mi'), modelRef: { name: 'absent' } }, 'unknown'),
  ]
  await writeFile(join(folder, 'all.yaml'), objects.map((object) => JSON.stringify(object)).join('\n---\n'))
  const main = join(import.meta.dirname, '../main.ts')
  const { stdout } = await promisify(execFile)(process.execPath, [main, 'check', folder])
  expect(stdout.split('\n')).toEqual([
    expect.stringMatching(
      /FederatedRound "tight": warning: a training pod needs up to 256Mi, .* is 128Mi: raise it/,
    ),
    '5 valid, 0 skipped (other API groups)',
    '',
  ])
})
