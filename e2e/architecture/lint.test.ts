// Lints sample files in a temporary checkout. Mistakes must be reported, and similar correct code must pass.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { NO_RULE, Sandbox, type Violations } from './sandbox.ts'

interface Case {
  readonly name: string
  readonly file: string
  readonly source: string
}

const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => line(index)).join('\n')

const longFunction = `export function long(): void {\n${lines(80, (n) => `  use(${n})`)}\n}\n`
const branches = lines(11, (n) => `  if (x === ${n}) return ${n + 1}`)

const DEBUGGER = 'debugger\n'
const DISABLE = '/* eslint-disable no-debugger -- a reason */\n'
const ENABLE = '/* eslint-enable no-debugger -- a reason */\n'
const BAD_COMMENTS = {
  "oxlint's own comment without a reason": `// oxlint-disable-next-line no-debugger\n${DEBUGGER}`,
  'a comment that disables all rules': `/* eslint-disable -- a reason */\n${DEBUGGER}`,
  'a comment that disables all rules in its line': 'debugger // eslint-disable-line -- a reason\n',
  'a disabled range without an end': DISABLE + DEBUGGER,
  'a rule that is disabled twice': `${DISABLE}${DEBUGGER}// eslint-disable-next-line no-debugger -- a reason\n${DEBUGGER}${ENABLE}`,
  'a rule that is enabled but was not disabled': `export const a = 1\n${ENABLE}`,
  'one end for two disabled ranges': `${DISABLE}/* eslint-disable no-var -- a reason */\n${DEBUGGER}export var a = 1\n/* eslint-enable no-debugger, no-var -- a reason */\n`,
}

const withError = (expression: string): string =>
  `declare const getErrorMessage: (error: unknown) => string\nexport const a = (error: Error): unknown[] => [getErrorMessage, ${expression}]\n`
const PARSED_MESSAGES = {
  'a message that is searched': withError("error.message.includes('full')"),
  'a message that is matched': withError('/(\\d+) rows/.exec(error.message)'),
  'a message that is split': withError("getErrorMessage(error).trim().split(': ')"),
  'a message that is compared': withError("error.message === 'the disk is full'"),
  'a message that is parsed under another name':
    "export function a(error: Error): boolean {\n  const text = String(error)\n  return text.startsWith('full')\n}\n",
}

const REJECTED: readonly (Case & { rule: string })[] = [
  {
    name: 'a floating promise',
    file: 'operator/floating.ts',
    source: 'export function a(work: () => Promise<void>): void {\n  work()\n}\n',
    rule: 'typescript/no-floating-promises',
  },
  {
    name: 'a promise discarded with void',
    file: 'operator/voided.ts',
    source: 'export function a(work: () => Promise<void>): void {\n  void work()\n}\n',
    rule: 'typescript/no-floating-promises',
  },
  {
    name: 'an unawaited promise in a test',
    file: 'operator/floating.test.ts',
    source: 'export function a(work: () => Promise<void>): void {\n  work()\n}\n',
    rule: 'typescript/no-floating-promises',
  },
  {
    name: 'a promise used as a condition',
    file: 'operator/condition.ts',
    source:
      'export function a(ready: () => Promise<boolean>): number {\n  if (ready()) return 1\n  return 0\n}\n',
    rule: 'typescript/no-misused-promises',
  },
  {
    name: 'an async callback that is never awaited',
    file: 'operator/callback.ts',
    source:
      'export const a = (names: string[], work: (name: string) => Promise<void>): void => names.forEach(async (n) => work(n))\n',
    rule: 'typescript/no-misused-promises',
  },
  {
    name: 'a switch that misses a union member',
    file: 'operator/union.ts',
    source:
      "export function a(kind: 'x' | 'y'): number {\n  switch (kind) {\n    case 'x':\n      return 1\n  }\n  return 2\n}\n",
    rule: 'typescript/switch-exhaustiveness-check',
  },
  {
    name: 'a default case that hides a missing union member',
    file: 'operator/act.ts',
    source:
      "export function a(kind: 'x' | 'y'): number {\n  switch (kind) {\n    case 'x':\n      return 1\n    default:\n      return 2\n  }\n}\n",
    rule: 'typescript/switch-exhaustiveness-check',
  },
  {
    name: 'an exported function without a return type',
    file: 'operator/boundary.ts',
    source: 'export function a(x: number) {\n  return x\n}\n',
    rule: 'typescript/explicit-module-boundary-types',
  },
  {
    name: 'any',
    file: 'operator/any.ts',
    source: 'export const a = (x: string): number => (JSON.parse(x) as any).length as number\n',
    rule: 'typescript/no-explicit-any',
  },
  {
    name: 'a function with too many branches',
    file: 'operator/branches.ts',
    source: `export function a(x: number): number {\n${branches}\n  return 0\n}\n`,
    rule: 'tributary/branches',
  },
  {
    name: 'a condition with too many operands',
    file: 'operator/parts.ts',
    source: `export const a = (x: number): boolean => ${Array.from({ length: 12 }, (_, n) => `x === ${n}`).join(' || ')}\n`,
    rule: 'tributary/branches',
  },
  {
    name: 'a function that is too long',
    file: 'operator/long.ts',
    source: `declare const use: (n: number) => void\n${longFunction}`,
    rule: 'max-lines-per-function',
  },
  {
    name: 'a file that is too long',
    file: 'operator/file.ts',
    source: lines(351, (n) => `export const a${n} = ${n}`),
    rule: 'max-lines',
  },
  {
    name: 'a test file that is too long',
    file: 'operator/file.test.ts',
    source: lines(651, (n) => `export const a${n} = ${n}`),
    rule: 'max-lines',
  },
  {
    name: 'a function with five parameters',
    file: 'operator/parameters.ts',
    source:
      'export const a = (p: number, q: number, r: number, s: number, t: number): number => p + q + r + s + t\n',
    rule: 'max-params',
  },
  {
    name: 'blocks nested four levels deep',
    file: 'operator/depth.ts',
    source:
      'export function a(x: number): number {\n  if (x > 1) {\n    if (x > 2) {\n      if (x > 3) {\n        if (x > 4) return 1\n      }\n    }\n  }\n  return 0\n}\n',
    rule: 'max-depth',
  },
  {
    name: 'a rule disabled without a reason',
    file: 'operator/disable.ts',
    source:
      '// eslint-disable-next-line @typescript-eslint/no-explicit-any\nexport const a = (x: any): unknown => x\n',
    rule: 'tributary/disable-comments',
  },
  ...Object.entries(BAD_COMMENTS).map(([name, source], index) => ({
    name,
    file: `operator/comment-${index}.ts`,
    source,
    rule: 'tributary/disable-comments',
  })),
  ...Object.entries(PARSED_MESSAGES).map(([name, source], index) => ({
    name,
    file: `operator/message-${index}.ts`,
    source,
    rule: 'tributary/no-message-parsing',
  })),
  {
    name: 'a disable comment that suppresses nothing',
    file: 'operator/unused.ts',
    source: '// eslint-disable-next-line no-debugger -- a reason\nexport const a = 1\n',
    rule: NO_RULE,
  },
  {
    name: 'a disable comment for a rule with types that suppresses nothing',
    file: 'operator/unused-typed.ts',
    source: '// eslint-disable-next-line typescript/no-deprecated -- a reason\nexport const a = 1\n',
    rule: NO_RULE,
  },
  {
    name: 'an undefined name in JavaScript',
    file: 'bin/undefined.mjs',
    source: 'export const a = b\n',
    rule: 'no-undef',
  },
  {
    name: 'a duplicate parameter',
    file: 'bin/duplicate.mjs',
    source: 'export function a(b, b) {\n  return b\n}\n',
    rule: NO_RULE,
  },
  { name: 'an octal literal', file: 'bin/octal.mjs', source: 'export const a = 010\n', rule: NO_RULE },
  {
    name: 'a hook that is called conditionally',
    file: 'cli/libraries/dashboard/web/conditional.ts',
    source:
      'declare function useId(): string\nexport const useName = (named: boolean): string => (named ? useId() : "")\n',
    rule: 'react-hooks/rules-of-hooks',
  },
  {
    name: 'an effect that omits a dependency',
    file: 'cli/libraries/dashboard/web/effect.ts',
    source:
      'declare function useEffect(effect: () => void, dependencies: unknown[]): void\nexport function useCall(call: () => void): void {\n  useEffect(() => call(), [])\n}\n',
    rule: 'react-hooks/exhaustive-deps',
  },
  {
    name: 'process.env outside main.ts',
    file: 'edge-agent/environment.ts',
    source: "export const a = process.env['HOME']\n",
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'vi.mock, which would leak into other test files',
    file: 'operator/mocked.test.ts',
    source: "import { vi } from 'vitest'\n\nvi.mock('./clock.ts', () => ({}))\n",
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'markup from a string in a page',
    file: 'cli/libraries/dashboard/web/markup.ts',
    source:
      'export const show = (node: { innerHTML: string }, text: string): string => (node.innerHTML = text)\n',
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'Date.now() outside main.ts',
    file: 'operator/clock.ts',
    source: 'export const a = (): number => Date.now()\n',
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'new Date() outside main.ts',
    file: 'libraries/federation/date.ts',
    source: 'export const a = (): Date => new Date()\n',
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'Math.random() outside main.ts',
    file: 'libraries/federation/random.ts',
    source: 'export const a = (): number => Math.random()\n',
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'a spread object literal, even in a test',
    file: 'operator/spread-object.test.ts',
    source: 'export const a = { ...{ b: 1, c: 2 }, d: 3 }\n',
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'a packed declaration, even in a test',
    file: 'operator/packed.test.ts',
    source: 'export const [a, b] = [1, 2]\n',
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'a spread array literal',
    file: 'operator/spread-array.ts',
    source: 'export const a = [...[1, 2], 3]\n',
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'a decide function that reads the clock',
    file: 'operator/federated-round/decide.ts',
    source: 'export const decide = (): number => Date.now()\n',
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'an async decide function',
    file: 'operator/edge-model/decide.ts',
    source: 'export const decide = async (x: Promise<number>): Promise<number> => await x\n',
    rule: 'tributary/no-restricted-syntax',
  },
  {
    name: 'a decide function that calls performance.now()',
    file: 'libraries/federation/coordinator/campaign/decide.ts',
    source: 'export const decide = (): number => performance.now()\n',
    rule: 'no-restricted-globals',
  },
]

const ALLOWED: readonly Case[] = [
  {
    name: 'an awaited promise',
    file: 'operator/awaited.ts',
    source: 'export async function a(work: () => Promise<void>): Promise<void> {\n  await work()\n}\n',
  },
  {
    name: 'the environment and the clock in main.ts',
    file: 'operator/main.ts',
    source: "export const a = [process.env['HOME'], Date.now(), new Date(), Math.random()]\n",
  },
  {
    name: 'a Date constructed from a timestamp',
    file: 'operator/timestamp.ts',
    source: 'export const a = (milliseconds: number): string => new Date(milliseconds).toISOString()\n',
  },
  {
    name: 'a rule disabled with a reason',
    file: 'operator/reason.ts',
    source:
      '// eslint-disable-next-line @typescript-eslint/no-explicit-any -- this format has no types\nexport const a: any = 1\n',
  },
  { name: 'a disabled range with reasons', file: 'operator/range.ts', source: DISABLE + DEBUGGER + ENABLE },
  {
    name: 'a long function in a test',
    file: 'operator/long.test.ts',
    source: `declare const use: (n: number) => void\n${longFunction}`,
  },
  {
    name: 'many uses of ?. and ?? in one function',
    file: 'operator/absent.ts',
    source: `export const a = (x?: { y?: { z?: string } }): string => ${Array.from({ length: 12 }, (_, n) => `(x?.y?.z ?? '${n}')`).join(' + ')}\n`,
  },
  {
    name: 'a message that is quoted, or compared with another one or with the empty string',
    file: 'operator/quoted-message.ts',
    source: withError("`failed: ${error.message}`, error.message === '', error.message === error.name"),
  },
  ...['operator/released-messages.ts', 'operator/message.test.ts'].map((file) => ({
    name: `a message that is parsed in ${file}`,
    file,
    source: PARSED_MESSAGES['a message that is searched'],
  })),
  {
    name: 'conditional spreads',
    file: 'operator/conditional-spread.ts',
    source: 'export const a = (b: boolean): object => ({ ...(b && { b }), c: [...(b ? [1] : [])] })\n',
  },
  {
    name: 'a switch with many cases',
    file: 'operator/cases.ts',
    source: `export function a(x: number): number {\n  switch (x) {\n${lines(12, (n) => `    case ${n}:\n      return ${n * 2}`)}\n  }\n  return 0\n}\n`,
  },
  {
    name: 'generated code',
    file: 'libraries/federation/wire/generated/a.ts',
    source: 'export function a(x: any) {\n  return x\n}\n',
  },
]

const sandbox = new Sandbox()
let violations: Violations

beforeAll(async () => {
  for (const { file, source } of [...REJECTED, ...ALLOWED]) sandbox.write(file, source)
  violations = await sandbox.lint()
}, 120_000)
afterAll(() => sandbox.remove())

describe('lint rejects', () => {
  it.each(REJECTED)('$name', ({ file, rule }) => {
    expect(violations.get(file) ?? []).toContain(rule)
  })
})

describe('lint allows', () => {
  it.each(ALLOWED)('$name', ({ file }) => {
    expect(violations.get(file) ?? []).toEqual([])
  })
})
