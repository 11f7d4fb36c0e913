import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { run } from '../common/run.ts'
import { selectChanged } from './changed.ts'

const SOURCES: Record<string, string> = {
  'a/sum.ts': '',
  'a/mean.ts': "import './sum.ts'",
  'a/sum.test.ts': "import './sum.ts'",
  'a/mean.test.ts': "import './mean.ts'",
  'a/mean.e2e.test.ts': "import './mean.ts'",
  'a/other.test.ts': '',
}
const CHECKS = ['lint-rules', 'lint-format', 'lint-types', 'lint-python', 'verify-crds']

function select(changed: string[], { deleted = [] as string[], minutes = 1000 } = {}) {
  const files = Object.keys(SOURCES)
  const all = {
    files: files.filter((file) => file.endsWith('.test.ts')),
    checks: CHECKS.map((each) => [each]),
  }
  return selectChanged(all, { files, changed, deleted, read: (file) => SOURCES[file] ?? '' }, minutes)
}

it('takes the affected tests, the nearest first, and names the e2e test that it leaves out', () => {
  const { files, note } = select(['a/sum.ts'])
  expect(files).toEqual(['a/sum.test.ts', 'a/mean.test.ts'])
  expect(note).toContain(
    'they can affect: 3.\nNot run: 1, of which these are nearest to the change:\n  a/mean.e2e',
  )
})

it('runs a changed test even if no time is left, and counts the others', () => {
  const { files, note } = select(['a/sum.ts', 'a/other.test.ts'], { minutes: 1e-6 })
  expect(files).toEqual(['a/other.test.ts'])
  expect(note).toContain('Not run: 3, of which these are nearest to the change:\n  a/sum.test.ts\n')
})

it.each([
  { changed: ['README.md'], want: ['lint-format T=README.md', 'verify-crds'] },
  {
    changed: ['a/sum.test.ts'],
    want: ['lint-rules T=a/sum.test.ts', 'lint-format T=a/sum.test.ts', 'lint-types'],
  },
  { changed: ['a/x.py'], want: ['lint-format T=a/x.py', 'lint-types', 'lint-python', 'verify-crds'] },
  { changed: ['a/sum.ts'], deleted: ['a/sum.ts'], want: ['lint-types', 'verify-crds'] },
  { changed: ['a/$(x).ts'], want: ['lint-rules', 'lint-format', 'lint-types', 'verify-crds'] },
  { changed: ['package.json'], want: CHECKS },
  { changed: [], want: [] },
])('runs the checks that $changed can affect (deleted: $deleted)', ({ changed, deleted = [], want }) => {
  expect(select(changed, { deleted }).checks.map((words) => words.join(' '))).toEqual(want)
})

it("reads a branch's own changes, and not the later commits of main", async () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-changed-'))
  const script = `git init -q -b main
    add() { echo $1 > $1; git add $1; git -c user.name=test -c user.email=test@localhost commit -qm $1; }
    add first; git branch topic; add later; git switch -q topic; add own; rm first; touch untracked`
  await run('sh', ['-ec', script], { cwd: dir.path })
  const read = `import { readChange } from '${new URL('changed.ts', import.meta.url).href}'
    console.log(JSON.stringify(readChange('main')))`
  const printed = await run(process.execPath, ['--input-type=module', '--eval', read], { cwd: dir.path })
  expect(JSON.parse(printed)).toMatchObject({ changed: ['first', 'own', 'untracked'], deleted: ['first'] })
})
