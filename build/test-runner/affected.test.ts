import { expect, it } from 'vitest'
import { findAffected } from './affected.ts'

const SOURCES: Record<string, string> = {
  'package.json': '',
  'vitest.config.ts': "setupFiles: ['./build/seed.ts']",
  'build/seed.ts': '',
  'build/images/bundle-parts.ts': '',
  'libraries/util/año.ts': '',
  'libraries/util/año.test.ts': "import './año.ts'",
  'docs/guide.md': '',
  'libraries/util/sum.ts': '',
  'libraries/util/types.ts': '',
  'libraries/util/sum.test.ts':
    "import { sum } from './sum.ts'\n// Unlike 'libraries/util/types.ts', it has code.",
  'hub/merge.ts':
    "import { sum } from '#util/sum.ts'\nimport type {\n  Row,\n} from '#util/types.ts'\nlog('docs/guide.md')",
  'hub/main.ts': "await import('./merge.ts')",
  'hub/testdata/rows.csv': '',
  'hub/rows.test.ts': 'readFileSync(new URL(`./testdata/${name}.csv`, import.meta.url))',
  'kernels/sum.c': '',
  'kernels/load.ts': '',
  'kernels/load.test.ts': "import './load.ts'",
  'e2e/hub.test.ts': "spawn(new URL('../hub/main.ts', import.meta.url))",
  'e2e/guide.test.ts': "readFileSync(join(checkoutFolder, 'docs/guide.md'))",
}

const findTests = (changed: string): Record<string, number> => {
  const affected = findAffected({ files: Object.keys(SOURCES), read: (file) => SOURCES[file] ?? '' }, [
    changed,
  ])
  return Object.fromEntries([...affected].filter(([file]) => file.endsWith('.test.ts')))
}

it.each([
  {
    name: 'a test affects itself',
    changed: 'libraries/util/sum.test.ts',
    want: { 'libraries/util/sum.test.ts': 0 },
  },
  {
    name: 'a module affects the tests that import it or start a program with it',
    changed: 'libraries/util/sum.ts',
    want: { 'libraries/util/sum.test.ts': 1, 'e2e/hub.test.ts': 3 },
  },
  {
    name: 'a name may have any letter',
    changed: 'libraries/util/año.ts',
    want: { 'libraries/util/año.test.ts': 1 },
  },
  { name: 'imports of types and comments affect no test', changed: 'libraries/util/types.ts', want: {} },
  {
    name: 'a page affects only the tests that read it',
    changed: 'docs/guide.md',
    want: { 'e2e/guide.test.ts': 1 },
  },
  {
    name: 'a data file affects the code that names its directory, and the code nearby',
    changed: 'hub/testdata/rows.csv',
    want: { 'hub/rows.test.ts': 1, 'e2e/hub.test.ts': 2 },
  },
  {
    name: 'a C file affects the code beside it',
    changed: 'kernels/sum.c',
    want: { 'kernels/load.test.ts': 1 },
  },
])('$name', ({ changed, want }) => {
  expect(findTests(changed)).toEqual(want)
})

it.each(['package.json', 'build/seed.ts', 'build/images/bundle-parts.ts'])(
  '%s affects every test',
  (changed) => {
    const tests = Object.keys(SOURCES).filter((file) => file.endsWith('.test.ts'))
    expect(Object.keys(findTests(changed))).toEqual(tests)
  },
)
