import { mkdtempDisposable, readdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { writeCampaign } from '../testing/campaign-folder.ts'
import { readTestSet } from './evaluation.ts'
import { printLocalBaselines } from './local-only-baselines.ts'
import { validateOutDir } from './results.ts'

it('rejects an --out that is a file or below a file, and creates nothing', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'results-'))
  await writeFile(join(dir.path, 'file'), '')
  for (const out of ['file', 'file/below'])
    await expect(validateOutDir(join(dir.path, out))).rejects.toThrow(`${out}: not a directory`)
  for (const out of ['.', 'new/below']) await validateOutDir(join(dir.path, out))
  expect(await readdir(dir.path)).toEqual(['file'])
})

it('reports that the baseline of a device without a data file is skipped', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'results-'))
  const path = join(dir.path, 'campaign')
  writeCampaign(path)
  const folder = await readCampaignFolder(path)
  const [round] = folder.rounds
  const test = round && (await readTestSet(path, folder, round))
  if (!test) throw new Error('the folder has no test set')
  const lines: string[] = []
  await printLocalBaselines(folder, round, {
    test,
    devices: join(dir.path, 'empty'),
    entry: new URL('../main.ts', import.meta.url),
    signal: new AbortController().signal,
    print: (line) => lines.push(line),
  })
  expect(lines.slice(1)).toEqual(['  a: skipped: no data file', '  b: skipped: no data file'])
})
