import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { describeCopied, describeIgnored, listAppFiles } from './app-files.ts'

let dir: string

beforeEach(() => {
  dir = realpathSync(mkdtempSync(join(tmpdir(), 'tributary-flower-')))
  write({ 'app/pyproject.toml': '' })
})
afterEach(() => rmSync(dir, { recursive: true }))

function write(files: Record<string, string>): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, path)), { recursive: true })
    writeFileSync(join(dir, path), content)
  }
}

const list = () => listAppFiles(join(dir, 'app'), [])
const listCopied = (): string[] => list().copied.map(({ path }) => path)

it('copies the files that git would add', async () => {
  const git = (line: string): string =>
    execFileSync('git', line.split(' '), { cwd: join(dir, 'app'), encoding: 'utf8', stdio: 'pipe' })
  git('init ..')
  for (const sub of ['', 'data', 'data/raw', 'src', 'src/data', 'src/[x]'])
    write(Object.fromEntries(['a.csv', 'B.CSV', 'c.py'].map((name) => [join('app', sub, name), ''])))
  const names =
    'data data/ /data data/* data/** **/raw *.csv /a.csv app/data src/*/a.csv src/**/c.py raw/ c.py/'
  const lines = names.split(' ').flatMap((name) => [name, `!${name}`])
  const file = fc.array(fc.constantFrom(...lines), { maxLength: 4 }).map((each) => each.join('\r\n'))
  const paths = ['.', 'app', 'app/data', 'app/src'].map((sub) => [join(sub, '.gitignore'), file] as const)
  const property = fc.property(fc.record(Object.fromEntries(paths)), (files) => {
    write(files)
    const added = git('ls-files --others --exclude-per-directory=.gitignore --exclude=.*')
    expect(listCopied().toSorted()).toEqual(added.trim().split('\n').toSorted())
  })
  await fc.assert(property, { numRuns: 100 })
})

it.each([
  ["the app's own file without a repository", { 'app/.gitignore': '*.csv' }, false],
  ['a file above the app in its repository', { '.git': '', '.gitignore': '*.csv' }, false],
  ['a file above the app without a repository', { '.gitignore': '*.csv' }, true],
  ["a file above the app's repository", { '.git': '', '.gitignore': '*.csv', 'app/.git': '' }, true],
  ['a repository that lists everything', { '.git': '', '.gitignore': '*' }, true],
  ["a repository that lists the app's directory", { '.git': '', '.gitignore': 'app/' }, true],
  ['a file that also lists pyproject.toml', { 'app/.gitignore': '*' }, false],
])('decides on a table by %s', (_, files, isCopied) => {
  write({ ...files, 'app/all.csv': '' })
  expect(listCopied()).toEqual([...(isCopied ? ['all.csv'] : []), 'pyproject.toml'])
})

it('names an ignored directory once, and copies it after the remedy', () => {
  write({ 'app/.gitignore': 'proto/', 'app/src/proto/a.py': '', 'app/src/proto/b.py': '' })
  expect(describeIgnored(list())).toEqual([expect.stringContaining('lists: src/proto/. If the app needs')])
  write({ 'app/src/.gitignore': '!proto' })
  expect(describeIgnored(list())).toEqual([])
  expect(listCopied()).toContain('src/proto/a.py')
})

it('counts the files that are not code or settings, and names the largest', () => {
  write({ 'app/a.py': '', 'app/conf/a.yaml': '', 'app/README.md': '', 'app/requirements.txt': '' })
  expect(describeCopied(list())).toEqual([])
  for (let index = 0; index < 30; index++) write({ [`app/images/${index}.png`]: '' })
  write({ 'app/rows.json': '[1]' })
  expect(describeCopied(list())).toEqual([
    expect.stringMatching(/31 files besides code and settings: rows.json, images.* and 11 more/),
  ])
})

it('names the target of each link that it follows, and follows no ignored link', () => {
  write({ 'private/site.yaml': '', 'app/.gitignore': 'data/' })
  symlinkSync('../private', join(dir, 'app/data'))
  symlinkSync('../private', join(dir, 'app/conf'))
  expect(listCopied()).toEqual(['conf/site.yaml', 'pyproject.toml'])
  expect(describeCopied(list())).toEqual([
    expect.stringContaining(`1 symbolic link: conf -> ${dir}/private.`),
  ])
})
