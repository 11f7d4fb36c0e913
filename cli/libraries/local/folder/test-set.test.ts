import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { describe, expect, it } from 'vitest'
import { findTestSet } from './test-set.ts'

const CSV = { hostPath: '/srv/d/samples.csv' }
const PARTS = { hostPath: '/srv/d', files: '*.parquet' }

function find(
  files: readonly string[],
  dataset: Parameters<typeof findTestSet>[1],
  brokenLinks: string[] = [],
) {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'test-set-'))
  for (const file of files) {
    mkdirSync(dirname(join(dir.path, file)), { recursive: true })
    writeFileSync(join(dir.path, file), '')
  }
  for (const link of brokenLinks) symlinkSync('absent', join(dir.path, link))
  const { path, warnings } = findTestSet(dir.path, dataset)
  return { path: path && relative(dir.path, path), warnings }
}

describe('findTestSet', () => {
  it.each([
    { files: ['test.csv'], dataset: CSV, path: 'test.csv' },
    { files: ['test.parquet', 'test.py'], dataset: CSV, path: 'test.parquet' },
    { files: ['test.jsonl.gz'], dataset: CSV, path: 'test.jsonl.gz' },
    { files: ['test.dat'], dataset: { hostPath: '/srv/samples.dat' }, path: 'test.dat' },
    { files: ['test/samples.csv'], dataset: CSV, path: 'test/samples.csv' },
    { files: ['test/0.parquet'], dataset: PARTS, path: 'test/*.parquet' },
    { files: ['test/d/0.parquet'], dataset: PARTS, path: 'test/d/*.parquet' },
    { files: ['test.parquet/0.parquet'], dataset: PARTS, path: 'test.parquet/*.parquet' },
    {
      files: ['test.csv', 'test.sqlite'],
      dataset: { ...CSV, collected: true as const },
      path: 'test.sqlite',
    },
    { files: ['test.py', 'test.yaml'], dataset: CSV, path: undefined },
  ])('chooses $path among $files', ({ files, dataset, path }) => {
    expect(find(files, dataset)).toEqual({ path, warnings: [] })
  })

  it('prefers test.csv, then the format of the data set, and names the unused files', () => {
    const dataset = { hostPath: '/srv/samples.npz' }
    expect(find(['test.csv', 'test.npz'], dataset)).toEqual({
      path: 'test.csv',
      warnings: ['test.npz: not used; the test set is test.csv'],
    })
    expect(find(['test.jsonl', 'test.npz'], dataset).path).toBe('test.npz')
  })

  it.each([
    ['readings.v2.parquet', 'test.parquet'],
    ['readings.v2.csv.gz', 'test.csv.gz'],
  ])('takes the extension of %s from the end of its name', (name, test) => {
    expect(find([test, 'test.txt'], { hostPath: `/srv/${name}` }).path).toBe(test)
  })

  it.each([
    { link: 'test.csv', files: [], path: undefined },
    { link: 'test.npz', files: ['test.parquet'], path: 'test.parquet' },
  ])('skips the broken link $link with a warning', ({ link, files, path }) => {
    expect(find(files, CSV, [link])).toEqual({
      path,
      warnings: [`${link}: not used as the test set; it is a broken symbolic link`],
    })
  })

  it('warns about a directory test/ without the data set', () => {
    expect(find(['test/test_model.py'], CSV)).toEqual({
      path: undefined,
      warnings: ['test/: not used as the test set; it has no samples.csv'],
    })
  })

  it('uses none of several files if none is preferred, and says so', () => {
    expect(find(['test.npz', 'test.parquet'], CSV)).toEqual({
      path: undefined,
      warnings: ['test.npz and test.parquet: not used, because each could be the test set; keep one'],
    })
  })
})
