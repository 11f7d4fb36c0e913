// Records the manifests for each kind of source, so that a change to them shows in the diff. Update with `vitest -u`.
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { init } from './init.ts'
import { SAMPLES } from './testing/samples.ts'

it.each(Object.entries(SAMPLES))('writes the recorded manifests for %s', async (name, write) => {
  const dir = mkdtempSync(join(tmpdir(), 'tributary-init-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  await init(join(dir, name), write(join(dir, 'data')))
  const files = globSync(join(dir, name, 'manifests/*')).sort()
  const text = files.map((file) => readFileSync(file, 'utf8')).join('---\n')
  await expect(text).toMatchFileSnapshot(`testdata/recorded/${name}.txt`)
})
