// A sample of version 1 of a kept run. Never edit it: users' folders have such files.
import { cp, mkdtempDisposable, readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import type { KeptRun } from '#local/runs/format.ts'
import { readRuns } from '#local/runs/store.ts'

const SAMPLE = join(import.meta.dirname, 'testdata/kept-run-v1.json')

it('reads version 1 of a kept run without losing data', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-stored-'))
  await cp(SAMPLE, join(folder.path, '.tributary/runs/7/campaigns.json'))
  const { command, campaigns } = JSON.parse(await readFile(SAMPLE, 'utf8')) as KeptRun
  const sources = campaigns.map(({ namespace, record, verdict, ...details }) => ({
    record: { metadata: { namespace }, spec: record },
    verdict,
    run: { number: 7, command, ...details },
  }))
  expect(await readRuns(folder.path)).toMatchObject({ sources, skipped: [] })
})
