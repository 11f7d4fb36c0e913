import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { profileWithSensor } from '#crds/testing/manifests.ts'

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
