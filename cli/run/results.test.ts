import { mkdir, mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { validateOutDir } from '../output/files.ts'
import { MetricHistory } from './metric-history.ts'
import { copyModels, keepEarlierKeys } from './results.ts'

it('rejects an --out that is a file or below a file, and creates nothing', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'results-'))
  await writeFile(join(dir.path, 'file'), '')
  for (const out of ['file', 'file/below'])
    await expect(validateOutDir(join(dir.path, out))).rejects.toThrow(`${out}: not a directory`)
  for (const out of ['.', 'new/below']) await validateOutDir(join(dir.path, out))
  expect(await readdir(dir.path)).toEqual(['file'])
})

it('rejects an --out that cannot be written, before any training', async () => {
  // Not even root may write there.
  await expect(validateOutDir('/proc/sys/new/below')).rejects.toThrow('not writable')
})

it('saves no model from an agent that has received none', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'results-'))
  const models = join(dir.path, 'models')
  const saved: string[] = []
  await copyModels(models, dir.path, saved)
  await mkdir(join(models, 'default', 'downloading'), { recursive: true })
  await copyModels(models, dir.path, saved)
  expect(saved).toEqual([])
})

it('plots every round, although a status keeps only the last ones', () => {
  const history = new MetricHistory()
  const initial = { evaluations: 1, metrics: { loss: 9 } }
  for (let round = 1; round <= 12; round++) {
    const status = { metricName: 'loss', initial, history: [{ round, metrics: { loss: 1 / round } }] }
    history.add({ metadata: { name: 'long' }, spec: {} as never, status: status as never })
  }
  expect(/<polyline points="([^"]*)"/.exec(history.renderPlot())?.[1]?.split(' ')).toHaveLength(1 + 12)
})

it("keeps the key of an earlier run's model until that model is replaced", async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'results-'))
  const at = (file: string): string => join(dir.path, file)
  for (const file of ['m.onnx', 'm.manifest.json']) await writeFile(at(file), '')
  for (const key of ['first', 'second']) {
    await writeFile(at('signing-key.pem'), key)
    expect(await keepEarlierKeys(dir.path, [])).toEqual([
      `${at('m.onnx')} is from an earlier run; verify it with ${at('m.signing-key.pem')}`,
    ])
    expect(await readFile(at('m.signing-key.pem'), 'utf8')).toBe('first')
  }
  expect(await keepEarlierKeys(dir.path, ['m.onnx', 'm.manifest.json'])).toEqual([])
  expect(await readdir(dir.path)).not.toContain('m.signing-key.pem')
})
