import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { recordedCampaign } from '#crds/testing/records.ts'
import type { ShownVerdict } from '#insights/verdict/verdict.ts'
import { getRunsDir } from '#local/runs/store.ts'
import { keptRun, VERDICT } from '#local/testing/kept-runs.ts'
import { RunKeeper } from './keeper.ts'

afterEach(() => vi.restoreAllMocks())

const createFolder = () => mkdtempDisposableSync(join(tmpdir(), 'tributary-test-'))

async function keep(folder: string, verdict: ShownVerdict) {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const campaign = recordedCampaign({
    evaluation: { round: 1, evaluations: 3, nodes: 3, samples: 0, metrics: { accuracy: 0.777 } },
  })
  const listCampaigns = () => Promise.resolve([{ ...keptRun([1]).campaigns[0]!, campaign }])
  const keeper = new RunKeeper({
    folder,
    command: 'run',
    signal: new AbortController().signal,
    listCampaigns,
  })
  keeper.setVerdict(campaign.metadata, verdict)
  const isKept = await keeper.keep()
  await keeper[Symbol.asyncDispose]()
  return { isKept, notes: write.mock.calls.map(([text]) => text), shown: keeper.findVerdict({ campaign }) }
}

it('stores and shows only the released score if privacy protects the others', async () => {
  using folder = createFolder()
  const { shown } = await keep(folder.path, { ...VERDICT, isStorable: false })
  const stored = readFileSync(join(getRunsDir(folder.path), '1/campaigns.json'), 'utf8')
  for (const text of [stored, JSON.stringify(shown)]) {
    expect(text).toContain('"overall":{"federated":0.777}')
    expect(text).not.toMatch(/north|alone|0\.88/)
  }
})

it.each([
  ['Training', 'Unfinished'],
  ['Completed', 'Interrupted'],
] as const)('says why an interrupted run has no comparison in the phase %s', (phase, notCompared) => {
  const evaluation = { round: 1, evaluations: 3, nodes: 3, samples: 0, metrics: { accuracy: 0.777 } }
  const listCampaigns = () => Promise.resolve([])
  const keeper = new RunKeeper({ folder: '', command: 'run', signal: AbortSignal.abort(), listCampaigns })
  expect(keeper.findVerdict({ campaign: recordedCampaign({ phase, evaluation }) })).toMatchObject({
    notCompared,
  })
})

it('says once that nothing was kept if the folder cannot be written', async () => {
  using folder = createFolder()
  // Permissions would not stop root.
  writeFileSync(join(folder.path, '.tributary'), '')
  expect(await keep(folder.path, VERDICT)).toMatchObject({
    isKept: false,
    notes: [expect.stringMatching(/^note: this run was not kept: cannot write .*runs: a path component/)],
    shown: VERDICT,
  })
})
