// Records the manifests for each kind of source, so that a change to them shows in the diff. Update with `vitest -u`.
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { InitFlags } from './flags.ts'
import { init } from './init.ts'
import { parseEndpoint } from './live/address.ts'
import { proposeForMessages } from './live/mqtt/propose.ts'
import { profileRows, proposeForSensor } from './live/propose.ts'
import { renderManifests } from './render.ts'
import { parseSettings } from './settings.ts'
import { SAMPLES, UPLINKS } from './testing/samples.ts'

it.each(Object.entries(SAMPLES))('writes the recorded manifests for %s', async (name, write) => {
  const dir = mkdtempSync(join(tmpdir(), 'tributary-init-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  await init(join(dir, name), write(join(dir, 'data')))
  const files = globSync(join(dir, name, 'manifests/*')).sort()
  const text = files.map((file) => readFileSync(file, 'utf8')).join('---\n')
  await expect(text).toMatchFileSnapshot(`testdata/recorded/${name}.txt`)
})

it.each<[string, Partial<InitFlags>]>([
  ['live-flag', { label: 'fault' }],
  ['live-words', { label: 'state', category: ['recipe'] }],
])('proposes the recorded manifests for %s', async (name, flags) => {
  const request = { data: ['mqtt://broker/up/+'], given: parseSettings(), ...flags }
  const endpoint = await parseEndpoint(request)
  const observed = proposeForMessages(endpoint.address, 'up/+', { messages: UPLINKS, problems: [] }, request)
  const proposal = proposeForSensor(
    name,
    { endpoint, observed, source: profileRows(observed), log: undefined },
    request,
  )
  const text = [...renderManifests(name, proposal).values()].join('---\n')
  await expect(text).toMatchFileSnapshot(`testdata/recorded/${name}.txt`)
})
